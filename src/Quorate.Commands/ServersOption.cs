using System.CommandLine;

namespace Quorate.Commands;

/// <summary>Defines the <c>--servers</c> option of the commands that connect as clients.</summary>
internal static class ServersOption
{
    public static Option<string> Create() => new("--servers")
    {
        Description = "Client addresses of the members", DefaultValueFactory = _ => "127.0.0.1:2181", HelpName = "HOST:PORT,...",
    };
}
