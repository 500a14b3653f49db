namespace Quorate.Cli.Export;

/// <summary>Specifies what a load does if a primitive or subtree of its file already has data.</summary>
internal enum ExistingData
{
    Refuse,
    Merge,
    Replace,
}

/// <summary>The two phases of a load. A <see cref="FormatException"/> refers to the current line of the file.</summary>
internal interface ILoad
{
    /// <summary>Gets what the load could not reproduce.</summary>
    List<string> Warnings { get; }

    /// <summary>Checks the whole file and the destination, without changing anything.</summary>
    Task CheckAsync();

    Task WriteAsync();
}
