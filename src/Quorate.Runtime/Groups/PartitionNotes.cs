namespace Quorate.Runtime.Groups;

/// <summary>Prefixes each log event with the name of a partition.</summary>
internal sealed class PartitionNotes(INotes notes, string name) : INotes
{
    public void Note(NoteKind kind, int level, string text) => notes.Note(kind, level, $"{name}: {text}");
}
