using System.Runtime.InteropServices;
using System.Text;

namespace Quorate.TestKit.Application;

/// <summary>A line for standard output. Printing it needs no memory and no lock.</summary>
internal sealed partial class Announcement(string text)
{
    private readonly byte[] _line = Encoding.UTF8.GetBytes(text + "\n");

    public void Print() => write(1, _line, _line.Length);

    [LibraryImport("libc")]
    private static partial nint write(int descriptor, byte[] bytes, nint count);
}
