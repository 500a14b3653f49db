namespace Quorate.Simulation.Core;

/// <summary>Selects the node's message format. In upgrade simulations, the node uses that of v0.1.0 until it is upgraded.</summary>
internal sealed partial class CoreNode
{
    /// <summary>Changed between two lives only.</summary>
    public bool UsesV010 { get; set; }

    private IProtocolCodec Codec => _world.Protocol.CodecOf(this);
}
