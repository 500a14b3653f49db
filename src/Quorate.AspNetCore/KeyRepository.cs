using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Quorate.Client.Shell;

namespace Quorate.AspNetCore;

/// <summary>
/// Data Protection's keys: an entry of a map for each, as XML. Its members are synchronous, and called by a server's first requests, when
/// all threads may wait for the keys.
/// </summary>
internal sealed class KeyRepository(SeatMap map)
#if NET9_0_OR_GREATER
    : IDeletableXmlRepository
#else
    : IXmlRepository
#endif
{
    public IReadOnlyCollection<XElement> GetAllElements() => [.. Read().Select(stored => stored.Element)];

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        string name = string.IsNullOrEmpty(friendlyName) ? Guid.NewGuid().ToString() : friendlyName;
        var call = map.Begin(name, out int keyLength);
        call.Bytes.Bytes(Encoding.UTF8.GetBytes(element.ToString(SaveOptions.DisableFormatting)));
        map.SetAsync(call, keyLength, 0, waits: true, default).GetAwaiter().GetResult();
    }

#if NET9_0_OR_GREATER
    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        ArgumentNullException.ThrowIfNull(chooseElements);
        var stored = Read();
        chooseElements(stored);
        foreach (var chosen in stored.Where(s => s.DeletionOrder is not null).OrderBy(s => s.DeletionOrder))
            map.RemoveAsync(chosen.Name, waits: true, default).GetAwaiter().GetResult();
        return true;
    }
#endif

    private List<StoredElement> Read()
    {
        var entries = map.ReadAllAsync(waits: true, default).GetAwaiter().GetResult();
        return entries.ConvertAll(e => new StoredElement(e.Key, XElement.Parse(Encoding.UTF8.GetString(e.Value))));
    }

    private sealed class StoredElement(string name, XElement element)
#if NET9_0_OR_GREATER
        : IDeletableElement
#endif
    {
        public string Name => name;
        public XElement Element => element;
        public int? DeletionOrder { get; set; }
    }
}
