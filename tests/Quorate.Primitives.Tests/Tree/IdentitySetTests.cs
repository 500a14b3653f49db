using System.Net;
using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Compares the indexed check of access lists with one that tries every pair of an entry and an identity.</summary>
public class IdentitySetTests
{
    [Theory, InlineData(1), FullData(2), FullData(3)]
    public void A_check_grants_what_any_pair_of_an_entry_and_an_identity_grants(ulong seed)
    {
        var random = new Prng(seed);
        var entries = Enumerable.Range(0, 30).Select(_ => Draw(random.Chance(0.5) ? 4 : 60, isEntry: true)).ToList();
        var lists = entries.ConvertAll(Encode);
        var set = new IdentitySet();
        for (int serial = 1; serial <= 200; serial++)
        {
            var pairs = Draw(random.Chance(0.7) ? 3 : 80, isEntry: false).ConvertAll(static drawn => (drawn.Scheme, drawn.Id));
            byte[] identities = Identities.Encode(pairs);
            int count = (int)random.Between(1, pairs.Count + 1);
            set.Load(identities, count, IdentitySource.Trusted, serial);
            for (int check = 0; check < 60; check++)
            {
                int i = (int)random.Below(lists.Count);
                var matching = entries[i].Where(entry => pairs.Take(count).Any(who => Matches(entry.Scheme, entry.Id, who)));
                Assert.Equal(matching.Aggregate(0, static (all, e) => all | e.Perms), set.PermsIn(lists[i], identities, new TurnMeter()));
            }
        }

        List<(int Perms, string Scheme, string Id)> Draw(int max, bool isEntry) =>
            [.. Enumerable.Range(0, (int)random.Between(1, max)).Select(_ => DrawPair(ref random, isEntry))];
    }

    private static (int Perms, string Scheme, string Id) DrawPair(ref Prng random, bool isEntry)
    {
        long n = random.Below(40);
        var (scheme, id) = random.Below(4) switch
        {
            0 => ("ip", $"10.0.{n / 8}.{n % 8}" + (isEntry && random.Chance(0.3) ? $"/{random.Between(n == 0 ? 0 : 22, 33)}" : "")),
            1 => ("ip", $"fe80::{n / 8}:{n % 8}" + (isEntry && random.Chance(0.3) ? $"/{random.Between(n == 0 ? 0 : 110, 129)}" : "")),
            2 => ("sasl", n == 0 ? "super" : $"user{n}:hash"),
            _ => ("digest", $"user{n}:hash"),
        };
        return (1 << (int)random.Below(30), scheme, id);
    }

    private static bool Matches(string scheme, string id, (string Scheme, string Id) who) =>
        scheme == who.Scheme && (scheme == "ip" ? Contains(id, who.Id) : id == who.Id || who is ("sasl", "super"));

    private static bool Contains(string network, string address)
    {
        string[] parts = network.Split('/');
        var (prefix, bits) = (BitsOf(parts[0]), BitsOf(address));
        int length = parts.Length > 1 ? int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture) : prefix.Length;
        return prefix.Length == bits.Length && prefix[..length] == bits[..length];

        static string BitsOf(string text) => string.Concat(IPAddress.Parse(text).GetAddressBytes().Select(static b => $"{b:B8}"));
    }

    private static AccessList Encode(List<(int Perms, string Scheme, string Id)> entries)
    {
        var w = new ByteWriter();
        TreeRequests.Acls(w, entries.Count);
        foreach (var (perms, scheme, id) in entries)
            TreeRequests.Acl(w, perms, Encoding.UTF8.GetBytes(scheme), Encoding.UTF8.GetBytes(id));
        return new AccessList(w.Written.ToArray());
    }
}
