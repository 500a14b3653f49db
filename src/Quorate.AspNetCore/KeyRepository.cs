using System.Text;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Quorate.Client;
using Quorate.Wire;

namespace Quorate.AspNetCore;

/// <summary>
/// Stores Data Protection keys as XML, one map entry per key. Its methods are synchronous, and are called by a server's first requests,
/// when every pool thread may be waiting for the keys.
/// </summary>
internal sealed class KeyRepository(BlockingMap map)
#if NET9_0_OR_GREATER
    : IDeletableXmlRepository
#else
    : IXmlRepository
#endif
{
    /// <summary>
    /// The name of the key that begins a key ring. Of the instances that find the ring empty at once, only one stores its key, and the
    /// others find that key when they read the ring again. Otherwise an instance could miss another one's key for a day.
    /// </summary>
    private const string FirstKey = "key-first";

    private volatile bool _wasEmpty;

    public IReadOnlyCollection<XElement> GetAllElements() => [.. Read().Select(stored => stored.Element)];

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        bool isFirst = _wasEmpty && element.Name.LocalName == "key";
        _wasEmpty = false;
        string name =
            isFirst ? FirstKey
            : string.IsNullOrEmpty(friendlyName) ? Guid.NewGuid().ToString()
            : friendlyName;
        var call = map.Begin(name, out int keyLength);
        call.Bytes.Bytes(Encoding.UTF8.GetBytes(element.ToString(SaveOptions.DisableFormatting)));
        Blocking.Run(() => map.SetAsync(call, keyLength, 0, isFirst ? DataCondition.IsAbsent : default, default));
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
        var entries = Blocking.Run(() => map.ReadAllAsync(default));
        _wasEmpty = entries.Count == 0;
        foreach (var entry in entries)
        {
            try
            {
                stored.Add(new StoredElement(entry.Key, XElement.Parse(Encoding.UTF8.GetString(entry.Value))));
            }
            catch (XmlException wrong)
            {
                map.LogSkipped(new FormatException($"Cannot read the entry \"{entry.Key}\" of {map} as XML: {wrong.Message}"));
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
