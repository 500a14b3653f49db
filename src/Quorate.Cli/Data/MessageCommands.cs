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
        var message = new Argument<string>("MESSAGE")
        {
            Description = "Message as JSON; anything else is sent as a string (5 is a number, '\"5\"' is a string)",
        };
        var one = new Option<bool>("--one") { Description = "Send to one subscriber, chosen round-robin; exit with 1 if there is none" };
        var to = new Option<string?>("--to")
        {
            Description = "Send only to this client, or to one client of this member (see `quorate members --json`)", HelpName = "ID",
        };
        var command = new Command("publish", "Send a message to the current subscribers of a topic. Messages are not stored.")
        {
            topic, message, one, to,
        };
        var options = new ClientCommandOptions(command, hasJson: false);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            string name = parsed.GetValue(topic)!;
            byte[] value = JsonText.Of(parsed.GetValue(message)!);
            string? whom = parsed.GetValue(to);
            await (parsed.GetValue(one) || whom is not null ? client.Messages.SendAsync(name, value, whom, cancelled)
                : client.Messages.PublishAsync(name, value, cancelled)).ConfigureAwait(false);
            return 0;
        });
        return command;
    }

    public static Command Subscribe()
    {
        var topic = Topic();
        var command = new Command("subscribe",
            "Print the messages published to a topic. Strings are printed without quotes, other values as JSON. Continues through outages "
                + "until you press Ctrl-C.") { topic };
        var options = new ClientCommandOptions(command);
        command.SetAction(parsed => options.RunAsync(parsed, async client =>
        {
            await client.ConnectAsync().ConfigureAwait(false); // reports an unreachable cluster at once
            using var interrupt = new Interrupt();
            try
            {
                var messages = await client.Messages.SubscribeAsync<byte[]>(parsed.GetValue(topic)!, interrupt.Token).ConfigureAwait(false);
                await foreach (var message in messages.ConfigureAwait(false)) Show(message, options.IsJson(parsed));
            }
            catch (OperationCanceledException) when (interrupt.Token.IsCancellationRequested)
            {
                return 130;
            }
            return 0;
        }).GetAwaiter().GetResult());
        return command;
    }

    private static Argument<string> Topic() => new("TOPIC") { Description = "Name of the topic" };

    private static void Show(Message<byte[]> message, bool isJson)
    {
        if (!isJson)
        {
            if (message.Missed > 0)
                Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"quorate: {message.Missed} messages were lost"));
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
