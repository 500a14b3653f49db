namespace Quorate.Storage.Tests;

/// <summary>Counts the events of one simulation, which show that it reached the cases that it is meant to test.</summary>
public sealed class ModelCounts
{
    public int Recoveries { get; set; }
    public int Corruptions { get; set; }
    public int Marks { get; set; }
    public int UnknownLosses { get; set; }
    public int FullDisks { get; set; }
    public int Failures { get; set; }
    public int Installs { get; set; }
    public int Adoptions { get; set; }
    public int RecordsLost { get; set; }
    public int Fetched { get; set; }
}
