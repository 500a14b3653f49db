namespace Quorate.Jobs;

/// <summary>Identifies the code of a job, without anything that changes in every release.</summary>
internal sealed record JobOwner(string Application, string Assembly, string Class)
{
    public static JobOwner Of(string application, Type type) => new(application, type.Assembly.GetName().Name ?? "", type.ToString());

    public bool IsValid() => this is { Application: not null, Assembly: not null, Class: not null };

    /// <summary>
    /// Determines whether both are releases of one application. A release may rename the class and change the schedule. Applications can
    /// share a name such as Worker, so they count as different if both the root namespace and the schedule differ.
    /// </summary>
    public bool IsSameApplication(JobOwner other, bool hasSameSchedule) =>
        Application == other.Application && (hasSameSchedule || RootNamespace() == other.RootNamespace());

    public bool IsSameClass(JobOwner other) => (Assembly, Class) == (other.Assembly, other.Class);

    public override string ToString() => $"{Class} of the application {Application}";

    private string RootNamespace() => Class.Split('.') is [var root, _, ..] ? root : Assembly;
}
