using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// Accepts the clients of groups. Their protocol prefix (<see cref="TypedFrames.PartitionMagic"/>) is followed by a partition number, and
/// the frontend of that partition takes over the connection.
/// </summary>
internal sealed class PartitionPort(Member member) : IFrontend
{
    public IConnectionOwner? Accept(Connection connection) => new UnroutedConnection(member);

    /// <summary>Gets the size of the partition number.</summary>
    public int HeadBytes => sizeof(int);

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { } // only the ZooKeeper tree has watch events

    public void DisconnectAll(string reason) { } // each partition disconnects its own clients

    public void Poll(Instant now) { } // each partition is polled with its replica

    public long NextWake => Instant.Never;

    public void WindowOpened() { } // each partition has its own window

    private sealed class UnroutedConnection(Member member) : IConnectionOwner
    {
        public void OnConnected(Connection connection) { }

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int number = System.Buffers.Binary.BinaryPrimitives.ReadInt32LittleEndian(bytes);
            if (member.Groups?.Find(number) is not { } partition)
            {
                if (member.Groups?.IsOver(number) == true)
                    Reject(
                        connection,
                        HandshakeResult.Deleted,
                        $"partition {number} no longer exists: its group was deleted, or its data was lost"
                    );
                else
                    Reject(
                        connection,
                        HandshakeResult.NotServing,
                        member.Groups?.FindClosed(number) is null
                            ? $"this member does not hold partition {number}"
                            : $"partition {number} is closed at this member; see the member's log for the reason",
                        ReplicasOf(number, connection.IsSecure)
                    );
                return bytes.Length;
            }
            if (partition.Guarded(connection, static (p, c) => p.Frontend.Accept(c), null) is not { } owner)
            {
                connection.Close();
                return bytes.Length;
            }
            connection.Owner = owner;
            return sizeof(int) + (bytes.Length > sizeof(int) ? owner.OnBytes(connection, bytes[sizeof(int)..]) : 0);
        }

        public void OnClosed(Connection connection, CloseReason reason) { }

        /// <summary>Returns the addresses of the other members that hold a partition, by the catalog (partitions.md §3.4).</summary>
        private string ReplicasOf(int number, bool secure)
        {
            var row = member.Groups?.Catalog.Groups.SelectMany(static g => g.Partitions).FirstOrDefault(p => p.Number == number);
            Mutants.Swap(Mutant.ReferralOmitted, ref row, null);
            if (row is null)
                return "";
            var replicas = row.Present.Members.UnionBy(row.Wanted.Members, static m => m.Id);
            return ClientEndpoints.Of(member, replicas.Where(m => m.Id != member.Options.Self), secure);
        }

        private void Reject(Connection connection, HandshakeResult result, string reason, string replicas = "")
        {
            var w = connection.Output;
            int start = TypedFrames.Begin(w, (byte)MemberFrame.Welcome);
            w.Byte((byte)result);
            w.Text(reason);
            ClusterIds.Write(w, member.ClusterId);
            if (replicas.Length > 0)
                w.Text(replicas);
            TypedFrames.End(w, start);
            connection.Flush();
            connection.Close();
        }
    }
}
