using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Quorate.Cli.Locking;

/// <summary>
/// A Windows job that contains this process and all of its descendants. The system kills them when this process exits, however it exits.
/// </summary>
internal sealed unsafe partial class JobObject : Descendants
{
    private const int BasicProcessIdList = 3;
    private const int ExtendedLimitInformation = 9;
    private const int KillOnJobClose = 0x2000;
    private const int ErrorMoreData = 234;
    private const nint CurrentProcess = -1;

    // The handle is never closed, because that would kill this process too.
    private readonly nint _job = CreateJobObjectW(0, 0);

    /// <exception cref="Win32Exception">The job cannot be created.</exception>
    public JobObject()
    {
        const int LimitFlagsOffset = 16;
        int size = Environment.Is64BitProcess ? 144 : 112;
        byte* limits = stackalloc byte[size];
        *(int*)(limits + LimitFlagsOffset) = KillOnJobClose;
        if (
            _job == 0
            || SetInformationJobObject(_job, ExtendedLimitInformation, limits, size) == 0
            || AssignProcessToJobObject(_job, CurrentProcess) == 0
        )
            throw new Win32Exception();
    }

    public override IReadOnlyList<int> Find()
    {
        // The list starts with two 32-bit counts, of which the second is the number of IDs that follow.
        const int HeaderBytes = 8;
        for (int size = 4096; ; size *= 2)
        {
            byte[] list = new byte[size];
            if (QueryInformationJobObject(_job, BasicProcessIdList, list, size, 0) != 0)
            {
                var ids = MemoryMarshal.Cast<byte, nint>(list.AsSpan(HeaderBytes))[..BitConverter.ToInt32(list, sizeof(int))];
                return [.. ids.ToArray().Select(static id => (int)id).Where(static id => id != Environment.ProcessId)];
            }
            if (Marshal.GetLastPInvokeError() != ErrorMoreData)
                throw new Win32Exception();
        }
    }

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint CreateJobObjectW(nint attributes, nint name);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int SetInformationJobObject(nint job, int kind, byte* information, int bytes);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int QueryInformationJobObject(nint job, int kind, [Out] byte[] information, int bytes, nint returnedBytes);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int AssignProcessToJobObject(nint job, nint process);
}
