using Quorate;

namespace Samples.Tests;

public sealed class TicketsTests
{
    [Fact]
    public async Task Seats_that_a_killed_instance_has_sold_are_not_sold_again()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        using var one = new Sample("Tickets", ("quorate", address));
        using var two = new Sample("Tickets", ("quorate", address));
        one.WriteLine("book ada 5");
        Assert.Equal("from seat 1", await one.ReadAfterAsync("booked"));
        one.Dispose();

        two.WriteLine("book bob 4\nbook bob 3\ncancel ada\nshow");

        Assert.StartsWith("nothing", await two.ReadAfterAsync("booked"));
        Assert.Equal("- - - - - bob bob bob", await two.ReadAfterAsync("seats:"));
    }
}
