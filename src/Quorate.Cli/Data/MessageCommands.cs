using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>`quorate publish` and `quorate subscribe`: messages that nobody stores.</summary>
internal static class MessageCommands
{
    public static Command Publish()
    {
        var topic = Topic();
        var message = new Argument<string>("MESSAGE") { Description = "JSON, or else a text: 5 and true are no texts, '\"5\"' is one" };
        var one = new Option<bool>("--one") { Description = "to one of the subscribers, in turn; exit code 1: there is none" };
        var to = new Option<string?>("--to")
        {
            Description = "only to this client, or to one at this member (see: quorate members --json)", HelpName = "ID",
        };
        var command = new Command("publish", "Sends a message to all who subscribe to a topic now. Nobody stores it.")
        {
            topic, message, one, to,
        };
        var talking = new Talking(command, hasJson: false);
        talking.SetCalls(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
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
            "Prints each message of a topic from now on: a text without quotes, anything else as JSON. It goes on through outages; "
                + "Ctrl-C ends it.") { topic };
        var talking = new Talking(command);
        command.SetAction(parsed => talking.RunAsync(parsed, async client =>
        {
            await client.ConnectAsync().ConfigureAwait(false); // that there is no member at all is said at once
            using var interrupt = new Interrupt();
            try
            {
                var messages = await client.Messages.SubscribeAsync<byte[]>(parsed.GetValue(topic)!, interrupt.Token).ConfigureAwait(false);
                await foreach (var message in messages.ConfigureAwait(false)) Show(message, talking.IsJson(parsed));
            }
            catch (OperationCanceledException) when (interrupt.Token.IsCancellationRequested)
            {
                return 130;
            }
            return 0;
        }).GetAwaiter().GetResult());
        return command;
    }

    private static Argument<string> Topic() => new("TOPIC") { Description = "the topic" };

    private static void Show(Message<byte[]> message, bool isJson)
    {
        if (!isJson)
        {
            if (message.Missed > 0)
                Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"quorate: {message.Missed} messages are lost"));
            Shown.Value(message.Value);
            return;
        }
        Shown.Line(line =>
        {
            JsonText.WriteValue(line, message.Value);
            line.WriteString("time", message.Time.ToString("O", CultureInfo.InvariantCulture));
            line.WriteNumber("missed", message.Missed);
        });
    }
}
