using System.Globalization;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Scenarios;

/// <summary>Disk commands: slow, full, failing and corrupted disks. This folder's README gives their syntax.</summary>
internal sealed class DiskCommands
{
    private (string Path, long Offset, int Bit) _flipped;

    public void Run(SimMember member, CommandTokens tokens, long now)
    {
        var disk = member.Disk;
        switch (tokens.Next("a disk fault"))
        {
            case "stall":
                disk.Stall(DiskQueue.Journal, now + tokens.Micros());
                break;
            case "takes":
                long micros = tokens.Micros();
                disk.JournalMicros = (micros, micros);
                break;
            case "full":
                disk.Capacity = disk.UsedBytes + (tokens.AtEnd ? 0 : CommandTokens.BytesOf(tokens.Next()));
                break;
            case "room":
                disk.Capacity = long.MaxValue;
                break;
            case "eio":
                var operation = tokens.Next("an operation") switch
                {
                    "write" => SimDiskOp.Write,
                    "sync" => SimDiskOp.Sync,
                    "read" => SimDiskOp.Read,
                    var other => throw new ScenarioException($"unknown disk operation '{other}'; use write, sync or read"),
                };
                disk.FailOnce(operation, 0, DiskFailure.Broken, tokens.AtEnd ? "" : tokens.Next());
                break;
            case "loses-write":
                disk.LoseWriteOnce(0, tokens.AtEnd ? "" : tokens.Next());
                break;
            case "misdirects":
                disk.LoseWriteOnce(0, tokens.AtEnd ? "" : tokens.Next(), 16 * Limits.BlockBytes);
                break;
            case "unreadable":
                var (bad, where) = StoredText.Find(disk, tokens.Next("log or snapshot"), tokens.Next("a string"));
                disk.MakeUnreadable(bad, where);
                break;
            case "flip" when tokens.Take("any"):
                _flipped = DiskDamage.FlipAny(
                    disk,
                    member.Directory,
                    tokens.Next("log or snapshot") == "snapshot",
                    ulong.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture)
                );
                break;
            case "flip" when tokens.Take("back"):
                disk.FlipBit(_flipped.Path, _flipped.Offset, _flipped.Bit);
                break;
            case "flip":
                var (file, offset) = StoredText.Find(disk, tokens.Next("log or snapshot"), tokens.Next("a string"));
                disk.FlipBit(file, offset);
                break;
            case "ruin" when tokens.Take("identity"):
                string path = disk.Paths.First(p => p.EndsWith("/identity", StringComparison.Ordinal));
                foreach (string slot in tokens.Rest())
                    disk.FlipBit(path, (slot == "first" ? 0 : Limits.BlockBytes) + 30, 2);
                break;
            case "ruin" when tokens.Take("log"):
                StoredText.Ruin(disk, tokens.Next("a string"));
                break;
            default:
                throw new ScenarioException($"unknown disk fault: {tokens.Line}");
        }
    }
}
