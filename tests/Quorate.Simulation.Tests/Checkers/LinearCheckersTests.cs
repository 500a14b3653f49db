using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>
/// Tests the checkers that need no search: on handwritten violations, and against the general search on small random histories, some of
/// which are corrupted.
/// </summary>
public class LinearCheckersTests
{
    private const int Histories = 6_000;

    private static Operation Read(long called, long returned, long value, long version) =>
        new()
        {
            Client = 1,
            Key = 1,
            Kind = VersionedModel.Read,
            Called = called,
            Returned = returned,
            Output = value,
            Output2 = version,
        };

    private static Operation Write(long called, long returned, long value, long version, long expected = -1, bool done = true) =>
        new()
        {
            Client = 2,
            Key = 1,
            Kind = VersionedModel.Write,
            Input = value,
            Input2 = expected,
            Called = called,
            Returned = returned,
            Output = done ? 1 : 0,
            Output2 = version,
        };

    private static Operation Put(long called, long returned, long value) =>
        new()
        {
            Client = 1,
            Key = 1,
            Kind = QueueModel.Put,
            Input = value,
            Called = called,
            Returned = returned,
        };

    private static Operation Take(long called, long returned, long value) =>
        new()
        {
            Client = 2,
            Key = 1,
            Kind = QueueModel.Take,
            Output = value,
            Called = called,
            Returned = returned,
        };

    private static bool IsLinearizable(params Operation[] history) =>
        VersionedRegisters.Check([.. history], out _) == LinearizabilityResult.Linearizable;

    private static LinearizabilityResult Queue(params Operation[] history) => LinearQueues.Check([.. history]);

    [Fact]
    public void Valid_register_histories_pass()
    {
        Assert.True(
            IsLinearizable(Write(1, 2, 7, 1), Write(3, 6, 8, 2, expected: 1), Write(4, 5, 9, 1, expected: 0, done: false), Read(7, 8, 8, 2))
        );
        Assert.True(IsLinearizable(Write(1, long.MaxValue, 7, 0), Read(2, 3, 0, 0), Read(4, 5, 7, 1)));
        Assert.True(IsLinearizable(Write(1, long.MaxValue, 7, 0), Write(2, 3, 8, 2)));
    }

    [Fact]
    public void A_stale_read_is_rejected() => Assert.False(IsLinearizable(Write(1, 2, 7, 1), Read(3, 4, 0, 0)));

    [Fact]
    public void Reading_a_new_value_and_then_an_old_one_is_rejected() =>
        Assert.False(IsLinearizable(Write(1, 20, 7, 1), Read(2, 3, 7, 1), Read(4, 5, 0, 0)));

    [Fact]
    public void A_write_that_was_applied_twice_is_rejected() => Assert.False(IsLinearizable(Write(1, 2, 7, 1), Write(3, 4, 8, 3)));

    [Fact]
    public void A_lost_write_is_rejected() => Assert.False(IsLinearizable(Write(1, 2, 7, 1), Write(3, 4, 8, 1)));

    [Fact]
    public void A_value_that_was_never_written_is_rejected() => Assert.False(IsLinearizable(Write(1, 2, 7, 1), Read(3, 4, 8, 1)));

    [Fact]
    public void A_version_that_only_a_later_write_can_have_produced_is_rejected() =>
        Assert.False(IsLinearizable(Write(1, 2, 7, 2), Write(3, long.MaxValue, 8, 0)));

    [Fact]
    public void A_successful_write_whose_condition_was_false_is_rejected() =>
        Assert.False(IsLinearizable(Write(1, 2, 7, 1), Write(3, 4, 8, 2, expected: 0)));

    [Fact]
    public void A_refused_write_whose_condition_was_true_is_rejected() =>
        Assert.False(IsLinearizable(Write(1, 2, 7, 1), Write(3, 4, 8, 1, expected: 1, done: false)));

    /// <summary>The refused write can only have seen version 1, which is the version that it expected.</summary>
    [Fact]
    public void A_refusal_without_a_version_is_rejected_if_its_condition_must_have_been_true()
    {
        Assert.Equal(
            LinearizabilityResult.Broken,
            VersionedRegisters.Check(
                [Write(1, 2, 7, 1), Write(3, 4, 8, 0, expected: 1, done: false), Write(5, 6, 9, 2)],
                out _,
                refusalsShowVersion: false
            )
        );
        Assert.Equal(
            LinearizabilityResult.Linearizable,
            VersionedRegisters.Check(
                [Write(1, 2, 7, 1), Write(3, 6, 8, 0, expected: 1, done: false), Write(5, 7, 9, 2)],
                out _,
                refusalsShowVersion: false
            )
        );
    }

    [Fact]
    public void A_count_that_misses_an_increment_is_rejected() =>
        Assert.False(VersionedRegisters.IsLinearizableCounter([Write(1, 2, 0, 1), Write(3, 4, 0, 2), Read(5, 6, 0, 1)]));

    [Fact]
    public void Each_kind_of_queue_violation_is_rejected()
    {
        Assert.Equal(LinearizabilityResult.Linearizable, Queue(Put(1, 2, 1), Put(3, 4, 2), Take(5, 6, 1), Take(7, 8, 2), Take(9, 10, 0)));
        Assert.Equal(LinearizabilityResult.Broken, Queue(Put(1, 2, 1), Take(3, 4, 2))); // never enqueued
        Assert.Equal(LinearizabilityResult.Broken, Queue(Take(1, 2, 1), Put(3, 4, 1))); // dequeued before it was enqueued
        Assert.Equal(LinearizabilityResult.Broken, Queue(Put(1, 2, 1), Take(3, 4, 1), Take(5, 6, 1))); // dequeued twice
        Assert.Equal(LinearizabilityResult.Broken, Queue(Put(1, 2, 1), Put(3, 4, 2), Take(5, 6, 2), Take(7, 8, 1))); // out of order
        // An earlier value was lost.
        Assert.Equal(LinearizabilityResult.Broken, Queue(Put(1, 2, 1), Put(3, 4, 2), Take(5, 6, 2)));
        // The queue is reported as empty while it holds a value.
        Assert.Equal(LinearizabilityResult.Broken, Queue(Put(1, 2, 1), Take(3, 4, 0)));
        Assert.Equal(LinearizabilityResult.Undecided, Queue(Put(1, 2, 1), Take(3, long.MaxValue, 0)));
    }

    [Theory]
    [InlineData(1), InlineData(2)]
    public void Registers_agree_with_the_search(ulong seed) =>
        AssertAgreesWithSearch(seed, Registers, new VersionedModel(refusalsShowVersion: true), h => VersionedRegisters.IsLinearizable(h));

    [Theory]
    [InlineData(7), InlineData(8)]
    public void Registers_whose_refusals_carry_no_version_agree_with_the_search(ulong seed) =>
        AssertAgreesWithSearch(seed, Registers, new VersionedModel(), h =>
            VersionedRegisters.Check(h, out _, refusalsShowVersion: false) == LinearizabilityResult.Linearizable
        );

    [Theory]
    [InlineData(3), InlineData(4)]
    public void Counters_agree_with_the_search(ulong seed) =>
        AssertAgreesWithSearch(seed, Counter, new CounterModel(), VersionedRegisters.IsLinearizableCounter);

    [Theory]
    [InlineData(5), InlineData(6)]
    public void Queues_agree_with_the_search(ulong seed) =>
        AssertAgreesWithSearch(seed, Queues, new QueueModel(), h => LinearQueues.Check(h) == LinearizabilityResult.Linearizable);

    private delegate List<Operation> HistoryGenerator(ref Prng prng);

    private static void AssertAgreesWithSearch(
        ulong seed,
        HistoryGenerator generate,
        ISequentialModel model,
        Func<List<Operation>, bool> linear
    )
    {
        var prng = new Prng(seed);
        int valid = 0,
            invalid = 0;
        for (int i = 0; i < Histories; i++)
        {
            var history = generate(ref prng);
            if (prng.Chance(0.6))
                Corrupt(history, ref prng);
            var expected = Linearizability.Check(model, history, out _);
            Assert.NotEqual(LinearizabilityResult.Undecided, expected);
            Assert.True(
                linear([.. history]) == (expected == LinearizabilityResult.Linearizable),
                $"seed {seed}, history {i}: the search returned {expected}\n{string.Join('\n', history)}"
            );
            if (expected == LinearizabilityResult.Linearizable)
                valid++;
            else
                invalid++;
        }
        Assert.True(
            valid > Histories / 10 && invalid > Histories / 10,
            $"{valid} valid and {invalid} invalid histories: one kind is too rare"
        );
    }

    // Changes the result or the time interval of one operation.
    private static void Corrupt(List<Operation> history, ref Prng prng)
    {
        if (history.Count == 0)
            return;
        int at = (int)prng.Below(history.Count);
        var o = history[at];
        long by = prng.Chance(0.5) ? 1 : -1;
        if (o.Unknown)
            return;
        switch (prng.Below(3))
        {
            case 0:
                o.Output2 = Math.Max(0, o.Output2 + by);
                break;
            case 1 when o.Kind == VersionedModel.Read:
                o.Output = Math.Clamp(o.Output + by, 0, 15);
                break;
            default:
                long earlier = Math.Min(o.Called - 1, prng.Below(20_000)); // move the operation to an earlier time
                history[at] = new Operation
                {
                    Client = o.Client,
                    Key = o.Key,
                    Kind = o.Kind,
                    Input = o.Input,
                    Input2 = o.Input2,
                    Called = earlier * 64 + 50 + at,
                    Returned = earlier * 64 + 51 + at,
                    Output = o.Output,
                    Output2 = o.Output2,
                };
                break;
        }
    }

    // Operations take effect in order, each at a point within its interval. Some get no response, and some of those never take effect.
    private static List<Operation> Generate(
        ref Prng prng,
        int count,
        Func<int, (int Kind, long Input, long Input2)> nextRequest,
        Func<(int Kind, long Input, long Input2), (long, long)> effect,
        double unknown
    )
    {
        var history = new List<Operation>();
        for (int i = 0; i < count; i++)
        {
            long point = (i + 1) * 100;
            long called = Math.Max(1, point - prng.Below(260)),
                returned = point + 1 + prng.Below(260);
            var (kind, input, input2) = nextRequest(i);
            bool isUnanswered = prng.Chance(unknown),
                happens = !isUnanswered || prng.Chance(0.5);
            var (output, output2) = happens ? effect((kind, input, input2)) : (0, 0);
            history.Add(
                new Operation
                {
                    Client = i,
                    Key = 1,
                    Kind = kind,
                    Input = input,
                    Input2 = input2,
                    Called = called * 64 + i,
                    Returned = isUnanswered ? long.MaxValue : returned * 64 + 32 + i,
                    Output = isUnanswered ? 0 : output,
                    Output2 = isUnanswered ? 0 : output2,
                }
            );
        }
        return history;
    }

    private static List<Operation> Registers(ref Prng prng)
    {
        (long Value, long Version) state = default;
        var own = new Prng(prng.Next());
        return Generate(
            ref prng,
            2 + (int)prng.Below(9),
            i =>
            {
                if (own.Chance(0.4))
                    return (VersionedModel.Read, 0, 0);
                return (VersionedModel.Write, 10 + i, own.Chance(0.6) ? -1 : Math.Max(0, state.Version - own.Below(2)));
            },
            o =>
            {
                if (o.Kind == VersionedModel.Read)
                    return state;
                if (o.Input2 >= 0 && o.Input2 != state.Version)
                    return (0, state.Version);
                state = (o.Input, state.Version + 1);
                return (1, state.Version);
            },
            unknown: 0.2
        );
    }

    private static List<Operation> Counter(ref Prng prng)
    {
        long count = 0;
        var own = new Prng(prng.Next());
        return Generate(
            ref prng,
            2 + (int)prng.Below(9),
            _ => (own.Chance(0.4) ? VersionedModel.Read : VersionedModel.Write, 0, -1),
            o =>
            {
                if (o.Kind == VersionedModel.Read)
                    return (0, count);
                return (1, ++count);
            },
            unknown: 0.2
        );
    }

    private static List<Operation> Queues(ref Prng prng)
    {
        var queue = new Queue<long>();
        var own = new Prng(prng.Next());
        int puts = 0;
        var history = Generate(
            ref prng,
            2 + (int)prng.Below(9),
            _ => own.Chance(0.5) ? (QueueModel.Put, ++puts, 0) : (QueueModel.Take, 0, 0),
            o =>
            {
                if (o.Kind == QueueModel.Take)
                    return (queue.TryDequeue(out long value) ? value : 0, 0);
                queue.Enqueue(o.Input);
                return (0, 0);
            },
            unknown: 0.1
        );
        history.RemoveAll(o => o.Kind == QueueModel.Take && o.Unknown); // a dequeue without a response needs the general search
        return history;
    }
}
