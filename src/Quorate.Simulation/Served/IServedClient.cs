using Quorate.Simulation.Network;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Served;

/// <summary>A client machine of either wire protocol, as the simulation and its faults control it.</summary>
internal interface IServedClient
{
    int Number { get; }
    SimNetwork Network { get; }
    SimClock Clock { get; }

    /// <summary>The member that it is connected to, or was last.</summary>
    string Server { get; }

    /// <summary>What it was to do it has done, or it is gone.</summary>
    bool Done { get; }

    /// <summary>In a few words, for whoever reads why a world ended.</summary>
    string Status { get; }

    /// <summary>From now on: what is outstanding, then a last look at everything, then silence.</summary>
    void Finish();

    /// <summary>Its process is gone; its session dies of its time-out.</summary>
    void Vanish();

    /// <summary>Its process stands still while its clocks go on. False when there is no session to race with.</summary>
    bool Sleep(long micros);

    /// <summary>At the very end, connected and quiet.</summary>
    void Verify();

    void CloseSession();
}
