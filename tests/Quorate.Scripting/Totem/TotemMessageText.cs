using Quorate.Protocols.Totem;

namespace Quorate.Scripting;

/// <summary>Formats Totem's messages for transcripts.</summary>
internal static class TotemMessageText
{
    public static string Format(ProtocolMessage message) =>
        message switch
        {
            Regular { Content: RingContent.Old } m => $"Regular {m.Ring} {m.Seq}: old {m.Old!.Ring} {m.Old.Seq}",
            Regular { Content: RingContent.LogWord } m => $"Regular {m.Ring} {m.Seq}: of its log",
            Regular m => $"Regular {m.Ring} {m.Seq}: {m.Entries.Length}{(m.Safe ? ", safe" : "")}",
            Token m =>
                $"Token {m.Ring}, seq {m.Fields.Seq}, aru {m.Fields.Aru}{(m.Fields.AruHolder.IsNone ? "" : $" by {m.Fields.AruHolder}")}{(m.Requests.Length > 0 ? $", missing {string.Join(",", m.Requests)}" : "")}{(m.Marks.Any(h => h > 0) ? $", held {string.Join(",", m.Marks)}" : "")}"
                    + (
                        m.Fields.Exchanging
                            ? $", done [{m.Fields.Done}], install {m.Fields.InstallSeq}, complete [{m.Fields.Complete}]"
                            : ""
                    ),
            Join m =>
                $"Join [{m.Proposed}]{(m.Failed.IsEmpty ? "" : $" without [{m.Failed}]")}, hears [{m.Heard}]{(m.Down.IsEmpty ? "" : $", down [{m.Down}]")}{(m.Aside ? ", aside" : "")}",
            Probe m => $"Probe {m.Ring} [{m.On}]{(m.Feeds ? ", feeds" : "")}",
            CommitToken m => $"CommitToken {m.Ring} hop {m.Hop}",
            Wanted => "Wanted",
            Held m => $"Held {m.Mark}, decided {m.Decided}",
            _ => message.GetType().Name,
        };
}
