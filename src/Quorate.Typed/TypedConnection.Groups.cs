using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Checks commands on partition groups against what this member knows of the others.</summary>
internal sealed partial class TypedConnection
{
    private string? WhyNoGroup(in SpaceRequest command)
    {
        if (command.Kind != PrimitiveKind.Groups) return null;
        if (command.Operation == (byte)GroupOperation.Delete) return WhyNotForced(new ByteReader(command.Arguments));
        string? outdated = command.Operation != (byte)GroupOperation.Create ? null
            : _face.Cluster.WhyNoGroups ?? (GroupRow.NamesLabels(command.Arguments) ? _face.Cluster.WhyNoLabels : null);
        return outdated ?? _face.Cluster.WhyNotPossible((GroupOperation)command.Operation, new ByteReader(command.Arguments));
    }

    private string? WhyNotForced(ByteReader arguments)
    {
        string group = arguments.Text();
        return !arguments.AtEnd && arguments.Bool() ? _face.Cluster.WhyNotForced(group) : null;
    }
}
