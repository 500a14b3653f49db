namespace Quorate.Runtime.Messages;

/// <summary>A message to one listener whose outcome is not known yet.</summary>
internal sealed class UnicastRequest(MessageClient client, long query, TopicKey key, ulong to, byte[] value, long until)
{
    public MessageClient Client => client;
    public long Query => query;
    public TopicKey Key => key;
    public ulong To => to;
    public byte[] Value => value;
    public long Until => until;
    public ulong Number { get; set; }

    /// <summary>Gets or sets the member that it was sent to.</summary>
    public ReplicaId At { get; set; }
    public int Tries { get; set; }

    /// <summary>Gets or sets the last member that it was sent to although that member's topics were unknown.</summary>
    public ReplicaId Probed { get; set; }
}

/// <summary>A message to one listener, at the listener's member. <see cref="MessageFrame.One"/> describes its fields.</summary>
internal readonly record struct DirectMessage(ReplicaId From, ulong Number, ulong To, TopicKey Key, long Until, long Time, byte[] Value)
{
    /// <summary>Gets the approximate memory that it takes in a queue.</summary>
    public int Bytes => 160 + (2 * Key.Name.Length) + Value.Length;
}
