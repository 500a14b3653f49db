namespace Quorate.Protocols.Gossip;

/// <summary>Computes base-10 logarithms in thousandths from a table, so that timers are identical on every machine.</summary>
internal static class Logarithm
{
    private static ReadOnlySpan<ushort> Table =>
    [
        0, 0, 301, 477, 602, 699, 778, 845, 903, 954, 1000, 1041, 1079, 1114, 1146, 1176, 1204, 1230, 1255, 1279,
        1301, 1322, 1342, 1362, 1380, 1398, 1415, 1431, 1447, 1462, 1477, 1491, 1505, 1519, 1531, 1544, 1556, 1568, 1580, 1591,
        1602, 1613, 1623, 1633, 1643, 1653, 1663, 1672, 1681, 1690, 1699, 1708, 1716, 1724, 1732, 1740, 1748, 1756, 1763, 1771,
        1778, 1785, 1792, 1799, 1806, 1813, 1820, 1826, 1833, 1839, 1845, 1851, 1857, 1863, 1869, 1875, 1881, 1886, 1892, 1898,
        1903, 1908, 1914, 1919, 1924, 1929, 1934, 1940, 1944, 1949, 1954, 1959, 1964, 1968, 1973, 1978, 1982, 1987, 1991, 1996,
        2000,
    ];

    /// <summary>Returns 1000 · log10(n), or 0 if n is below 2. The result never decreases with n and is accurate to 2% above 100.</summary>
    public static int Log10(int n)
    {
        int whole = 0;
        while (n > 100)
        {
            n = (n + 9) / 10;
            whole += 1000;
        }
        return whole + Table[Math.Max(n, 0)];
    }
}
