using System.Text;

namespace Quorate.Storage.Tests;

/// <summary>
/// Generates the record kinds that Raft does not use: put, stamp, stage, and the switch to a staged run (storage.md §1.4).
/// </summary>
public sealed partial class ModelSimulation
{
    private long _highestStaged; // the highest index that any partition has ever staged

    private void OtherKind(int p, Model m)
    {
        switch (_random.Below(6))
        {
            case 0 when m.Now.Last > m.Commit:
                long first = _random.Between(m.Commit + 1, m.Now.Last + 2);
                var (entries, models) = Entries(p, m, first);
                Gather(
                    p,
                    m,
                    new OutboxAction
                    {
                        Persist = PersistKind.Put,
                        First = first,
                        Term = m.Term,
                    },
                    entries
                );
                for (int i = 0; i < entries.Length; i++)
                    m.Steps.Add((m.Outbox.LastTicket, m.Now.Put(first + i, models[i])));
                break;
            case 1 when m.Now.Last > m.Commit:
                long from = _random.Between(m.Commit + 1, m.Now.Last + 1),
                    to = _random.Between(from, m.Now.Last + 1);
                ulong term = m.Term + (ulong)_random.Below(2);
                Gather(
                    p,
                    m,
                    new OutboxAction
                    {
                        Persist = PersistKind.Stamp,
                        First = from,
                        Last = to,
                        Term = term,
                    },
                    []
                );
                m.Steps.Add((m.Outbox.LastTicket, m.Now.Stamp(from, to, term)));
                break;
            case 2 or 3:
                Stage(p, m);
                break;
            case 4
            or 5 when m.Now.Staged.Count > 0 && m.Now.Staged.Keys.First() is var at && at > m.Commit && at <= m.Now.Last + 1 && !m.BaseLost:
                Gather(p, m, new OutboxAction { Persist = PersistKind.Switch }, []);
                m.Steps.Add((m.Outbox.LastTicket, m.Now.Adopt()));
                Counts.Adoptions++;
                break;
        }
    }

    /// <summary>Extends the staged entries, replaces some of them, or discards them.</summary>
    private void Stage(int p, Model m)
    {
        var staged = m.Now.Staged;
        long first =
            staged.Count > 0 && _random.Chance(0.7)
                ? _random.Chance(0.7)
                    ? staged.Keys.Last() + 1
                    : _random.Between(staged.Keys.First(), staged.Keys.Last() + 2)
                : _random.Between(m.Commit + 1, m.Now.Last + 2);
        if (staged.Count > 0 && first > staged.Keys.Last() + 1)
        {
            Gather(p, m, new OutboxAction { Persist = PersistKind.Stage, First = 1 }, []);
            m.Steps.Add((m.Outbox.LastTicket, m.Now.ForgetStaged()));
            return;
        }
        var (entries, models) = Entries(p, m, first);
        Gather(
            p,
            m,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = first,
                Term = m.Term,
            },
            entries
        );
        for (int i = 0; i < entries.Length; i++)
            m.Steps.Add((m.Outbox.LastTicket, m.Now.Stage(first + i, models[i])));
        _highestStaged = Math.Max(_highestStaged, first + entries.Length - 1);
    }

    /// <summary>Writes a lost entry again, as if a peer had sent it.</summary>
    private void Repair(int p, Model m)
    {
        long index = m.Now.Lost[(int)_random.Below(m.Now.Lost.Count)];
        var e = m.Now.Log[index];
        var entry = e.IsConfiguration
            ? new Entry(EntryKind.Configuration, Payload.Of(Convert.FromHexString(e.Text)))
            : new Entry(EntryKind.Command, Payload.Of(Encoding.UTF8.GetBytes(e.Text)));
        Gather(
            p,
            m,
            new OutboxAction
            {
                Persist = PersistKind.Put,
                First = index,
                Term = e.Term,
            },
            [entry]
        );
        m.Steps.Add((m.Outbox.LastTicket, m.Now.Put(index, e)));
    }

    private void Gather(int p, Model m, OutboxAction action, ReadOnlySpan<Entry> entries)
    {
        m.Outbox.LastTicket = new Ticket(m.Outbox.LastTicket.Value + 1);
        action.Kind = OutboxActionKind.Persist;
        action.Ticket = m.Outbox.LastTicket;
        LogOf(p).Gather(action, entries);
    }
}
