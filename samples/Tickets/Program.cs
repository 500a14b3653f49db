// A replicated state machine that sells adjacent seats. Every instance has a copy, and no seat is sold twice.
//
//   ./quorate dev                            start a local cluster
//   dotnet run --project samples/Tickets     run in two terminals, and enter "book ada 3", "cancel ada" or "show"
//   ./quorate state-machine show concert     list the copies
using Quorate;

string servers = Environment.GetEnvironmentVariable("ConnectionStrings__quorate") ?? "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183";
await using var quorate = QuorateClient.Create(servers, o => o.Strict = QuorateStrictLevel.V0_5);
await using var concert = await quorate.OpenStateMachineAsync<Concert>("concert");
while (Console.ReadLine() is { } line)
{
    switch (line.Split(' '))
    {
        case ["book", var customer, var number] when int.TryParse(number, out int count) && count > 0:
            int? first = await concert.ExecuteAsync(new Book(customer, count));
            Console.WriteLine(first is null ? $"booked nothing: {count} adjacent seats are not free" : $"booked from seat {first}");
            break;
        case ["cancel", var customer]:
            await concert.ExecuteAsync(new Cancel(customer));
            Console.WriteLine("canceled");
            break;
        case ["show"]:
            Console.WriteLine("seats: " + await concert.QueryAsync(c => c.Describe()));
            break;
        default:
            Console.WriteLine("Enter \"book NAME COUNT\", \"cancel NAME\" or \"show\".");
            break;
    }
}

internal sealed record Book(string Customer, int Count) : IStateMachineCommand<int?>;

internal sealed record Cancel(string Customer) : IStateMachineCommand;

internal sealed class Concert
{
    private readonly string?[] _seats = new string?[8];

    /// <summary>Books the first adjacent seats that are free, and returns the number of the first one.</summary>
    public int? Apply(Book book)
    {
        for (int first = 0; first <= _seats.Length - book.Count; first++)
            if (_seats.Skip(first).Take(book.Count).All(customer => customer is null))
            {
                Array.Fill(_seats, book.Customer, first, book.Count);
                return first + 1;
            }
        return null;
    }

    public void Apply(Cancel cancel) => _seats.AsSpan().Replace(cancel.Customer, null);

    public string Describe() => string.Join(' ', _seats.Select(customer => customer ?? "-"));
}
