using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests;

public sealed class MessageBoundariesTests
{
    [Fact]
    public void Message_boundaries_are_found_wherever_the_stream_is_split()
    {
        byte[] stream = [0, 0, 0, 2, 7, 7, 0, 0, 0, 0, 0, 0, 1, 0, .. new byte[256], 0, 0, 0, 1, 9];
        for (int cut = 1; cut < stream.Length; cut++)
        {
            var (boundaries, ends) = (new MessageBoundaries(), new SortedSet<int>());
            for (int at = 0; at < stream.Length; ends.Add(at))
                at += boundaries.Take(stream.AsSpan(at..(at < cut ? cut : stream.Length)));
            Assert.Equal(new SortedSet<int> { 6, 10, 270, 275, cut }, ends);
        }
    }
}
