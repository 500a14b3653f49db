using Quorate;

namespace Samples.Tests;

public sealed class ChatTests
{
    [Fact]
    public async Task Chat_users_exchange_messages_and_see_each_other_online()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var quorate = ("quorate", address + ";sessionTimeout=00:00:02");
        using var ann = new Sample("Chat", ["Ann"], quorate);
        using var bob = new Sample("Chat", ["Bob"], quorate);
        await ann.ReadAfterAsync("Bob is online");
        await bob.ReadAfterAsync("Ann is online");
        ann.WriteLine("Hello");
        Assert.Equal("Hello", await bob.ReadAfterAsync("Ann:"));
        bob.WriteLine("Good morning");
        Assert.Equal("Good morning", await ann.ReadAfterAsync("Bob:"));
        bob.Dispose();
        await ann.ReadAfterAsync("Bob left");
    }
}
