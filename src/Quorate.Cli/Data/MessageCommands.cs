using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate publish</c> and <c>quorate subscribe</c>.</summary>
internal static class MessageCommands
{
    public static Command Publish()
    {
        var topic = Topic();
        var one = Flag.Switch("--one", "Send to one subscriber, chosen round-robin; exit with 1 if there is none");
        var to = Flag.Optional<string?>(
            "--to",
            "ID",
            "Send only to the client with this ID; for a member ID, send to one client of that member (see `quorate members --json`)"
        );
        var command = new Command("publish", "Send a message to the current subscribers of a topic. Messages are not stored.")
        {
            topic,
            one,
            to,
        };
        var message = new ValueArgument(command, "MESSAGE");
        var options = new ClientCommandOptions(command, hasJson: false);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            string name = parsed.GetValue(topic)!;
            byte[] value = message.Json;
            string? recipient = parsed.GetValue(to);
            await (
                parsed.GetValue(one) || recipient is not null
                    ? client.Messages.SendAsync(name, value, recipient, cancelled)
                    : client.Messages.PublishAsync(name, value, cancelled)
            );
            return 0;
        });
        return message.ReadBefore(command);
    }

    public static Command Subscribe()
    {
        var topic = Topic();
        var command = new Command(
            "subscribe",
            "Print the messages published to a topic. Strings are printed without quotes, other values as JSON. Continues through outages "
                + "until you press Ctrl-C."
        )
        {
            topic,
        };
        var options = new ClientCommandOptions(command);
        command.SetAction(parsed =>
            options
                .RunAsync(parsed, async client =>
                {
                    await client.ConnectAsync(); // reports an unreachable cluster at once
                    return await Interrupt.FollowAsync(async interrupted =>
                    {
                        var messages = await client.Messages.SubscribeAsync<byte[]>(parsed.GetValue(topic)!, interrupted);
                        await foreach (var message in messages)
                            Show(message, options.IsJson(parsed));
                        return 0;
                    });
                })
                .GetAwaiter()
                .GetResult()
        );
        return command;
    }

    private static Argument<string> Topic() => new("TOPIC") { Description = "Name of the topic" };

    private static void Show(Message<byte[]> message, bool isJson)
    {
        if (!isJson)
        {
            if (message.Missed > 0)
                Console.Error.WriteLine($"quorate: {message.Missed} messages were lost");
            DataOutput.WriteValue(message.Value);
            return;
        }
        DataOutput.WriteLine(line =>
        {
            JsonText.WriteValue(line, message.Value);
            line.WriteString("time", message.Time.ToString("O", CultureInfo.InvariantCulture));
            line.WriteNumber("missed", message.Missed);
        });
    }
}
