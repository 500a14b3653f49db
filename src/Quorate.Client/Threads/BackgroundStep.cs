using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>A slow step of starting or connecting a client, which may be abandoned for lack of memory.</summary>
internal sealed class BackgroundStep(Action step) : ReservedWork
{
    public static void Start(Action step) => ClientThreads.Connects.Post(new BackgroundStep(step));

    public override void Run()
    {
        try
        {
            step();
        }
        catch (Exception failure) when (Shortage.HasCaused(failure))
        {
            return; // a connection attempt then times out, and is repeated
        }
    }
}
