using System.Globalization;

namespace Quorate.Client.StateMachines;

/// <summary>Gives code that uses a state the culture in which commands run, so that it compares and formats keys as they do.</summary>
internal readonly struct InvariantCultureScope(CultureInfo? outer) : IDisposable
{
    public static InvariantCultureScope Enter()
    {
        var outer = CultureInfo.CurrentCulture;
        if (outer == CultureInfo.InvariantCulture)
            return default;
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        return new(outer);
    }

    public void Dispose()
    {
        if (outer is not null)
            CultureInfo.CurrentCulture = outer;
    }
}
