namespace Quorate.Lab.Chaos.Proxy;

/// <summary>
/// The current faults of each directed link. Endpoint 0 stands for all clients, and members start at 1. Only the proxy's event loop uses
/// it.
/// </summary>
internal sealed class LinkTable(int members)
{
    private readonly long[,] _delay = new long[members + 1, members + 1];
    private readonly long[,] _stalledUntil = new long[members + 1, members + 1];

    public int Members => members;

    /// <summary>Returns the added delay in microseconds.</summary>
    public long DelayOf(int from, int to) => from < 0 ? 0 : _delay[from, to];

    /// <summary>Returns the time until which bytes are held back, as they are during retransmission.</summary>
    public long StalledUntil(int from, int to) => from < 0 ? 0 : _stalledUntil[from, to];

    public void Delay(int from, int to, long micros) => _delay[from, to] = micros;

    public void Stall(int from, int to, long until) => _stalledUntil[from, to] = Math.Max(_stalledUntil[from, to], until);

    public void Heal()
    {
        Array.Clear(_delay);
        Array.Clear(_stalledUntil);
    }
}
