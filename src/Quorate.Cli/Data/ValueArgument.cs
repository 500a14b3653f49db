using System.CommandLine;
using System.CommandLine.Invocation;
using System.Text;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>The value that a command writes, which is either its last argument or, with <c>--stdin</c>, its standard input.</summary>
internal sealed class ValueArgument
{
    /// <summary>Exceeds the largest value that any cluster accepts, and keeps an endless input from filling the memory.</summary>
    private const int MaxBytes = 16 * 1024 * 1024;

    private static readonly UTF8Encoding s_utf8 = new(false, throwOnInvalidBytes: true);

    private readonly Argument<string?> _argument;
    private readonly Option<bool> _fromInput;

    /// <summary>Adds the argument and the option to a command.</summary>
    public ValueArgument(Command command, string name = "VALUE")
    {
        _argument = new(name)
        {
            Description = "JSON, or any other text as a string (5 is a number, '\"5\"' is a string)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        _fromInput = Flag.Switch("--stdin", $"Read {name} from standard input, without its last line break");
        command.Arguments.Add(_argument);
        command.Options.Add(_fromInput);
    }

    /// <summary>Gets the value as JSON, while the command runs.</summary>
    public byte[] Json { get; private set; } = [];

    /// <summary>Makes the command read the value before its action runs, so that a slow pipe does not count toward --timeout.</summary>
    public Command ReadBefore(Command command)
    {
        var action = (SynchronousCommandLineAction)command.Action!;
        command.SetAction(parsed =>
        {
            Json = JsonText.Of(Read(parsed));
            return action.Invoke(parsed);
        });
        return command;
    }

    private string Read(ParseResult parsed)
    {
        string? typed = parsed.GetValue(_argument);
        if (parsed.GetValue(_fromInput))
            return typed is null ? ReadInput() : throw new CommandException($"specify either {_argument.Name} or --stdin, not both");
        if (typed == InputFile.StandardInput && Console.IsInputRedirected)
            Program.Note("the value is the string \"-\". To read the value from standard input, replace it with --stdin");
        return typed ?? throw new CommandException(ParseErrors.DescribeMissing(parsed, _argument));
    }

    private static string ReadInput()
    {
        if (ClientCommandOptions.SharedClient is not null)
            throw new CommandException("--stdin is not available in the shell, which reads its commands from standard input");
        using var bytes = new MemoryStream();
        using (var input = InputFile.Open(InputFile.StandardInput))
        {
            byte[] block = new byte[64 * 1024];
            for (int count; bytes.Length <= MaxBytes && (count = input.Read(block)) > 0; )
                bytes.Write(block, 0, count);
        }
        if (bytes.Length > MaxBytes)
            throw new CommandException($"--stdin: the input exceeds {MaxBytes} bytes, which is more than a value can have");
        string text = Decode(bytes.ToArray());
        return text.EndsWith("\r\n", StringComparison.Ordinal) ? text[..^2]
            : text.EndsWith('\n') ? text[..^1]
            : text;
    }

    /// <summary>Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes to files.</summary>
    private static string Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return bytes switch
            {
                [0xFF, 0xFE, .. var rest] => new UnicodeEncoding(false, false, throwOnInvalidBytes: true).GetString(rest),
                [0xFE, 0xFF, .. var rest] => new UnicodeEncoding(true, false, throwOnInvalidBytes: true).GetString(rest),
                [0xEF, 0xBB, 0xBF, .. var rest] => s_utf8.GetString(rest),
                _ => s_utf8.GetString(bytes),
            };
        }
        catch (DecoderFallbackException)
        {
            throw new CommandException("--stdin: the input is not UTF-8 text. Convert it, or encode binary data with base64");
        }
    }
}
