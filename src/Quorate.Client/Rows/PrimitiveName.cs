namespace Quorate.Client;

/// <summary>Identifies a primitive among those of one client. It is equal for all views of the primitive.</summary>
internal readonly record struct PrimitiveName(DataRows View)
{
    private string Group => View.Client.Group.Name;

    public bool Equals(PrimitiveName other) =>
        View.Kind == other.View.Kind && View.Name == other.View.Name && StringComparer.OrdinalIgnoreCase.Equals(Group, other.Group);

    public override int GetHashCode() => HashCode.Combine(View.Name, StringComparer.OrdinalIgnoreCase.GetHashCode(Group));
}
