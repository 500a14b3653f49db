using System.Text;
using System.Xml;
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
        Blocking.Run(() => map.SetAsync(call, keyLength, 0, default));
    }

#if NET9_0_OR_GREATER
    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        ArgumentNullException.ThrowIfNull(chooseElements);
        var stored = Read();
        chooseElements(stored);
        foreach (var chosen in stored.Where(s => s.DeletionOrder is not null).OrderBy(s => s.DeletionOrder))
            Blocking.Run(() => map.RemoveAsync(chosen.Name, default));
        return true;
    }
#endif

    private List<StoredElement> Read()
    {
        var stored = new List<StoredElement>();
        foreach (var entry in Blocking.Run(() => map.ReadAllAsync(default)))
        {
            try
            {
                stored.Add(new StoredElement(entry.Key, XElement.Parse(Encoding.UTF8.GetString(entry.Value))));
            }
            catch (XmlException wrong)
            {
                map.LeaveOut(new FormatException($"Cannot read the entry \"{entry.Key}\" of {map} as XML: {wrong.Message}"));
            }
        }
        return stored;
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
