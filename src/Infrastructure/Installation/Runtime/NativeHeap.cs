using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>Configures the C library's allocator, which the JIT compiler, TLS and compression use.</summary>
public static partial class NativeHeap
{
    private const int TrimThresholdOption = -1;
    private const int MmapThresholdOption = -3;

    // Larger than a ZIP compressor's state, which an evidence export allocates for every file and must be able to reuse.
    private const int MinMappedBlockBytes = 1024 * 1024;

    /// <summary>
    /// Makes glibc return large blocks to the operating system when they are freed. By default, it raises its threshold to the largest block
    /// freed so far, and then keeps such blocks for each thread. Compressing a large plan would leave about 20 MB allocated.
    /// </summary>
    public static void ReleaseLargeBlocksOnFree()
    {
        if (!OperatingSystem.IsLinux()) return;
        try
        {
            _ = SetAllocatorOption(MmapThresholdOption, MinMappedBlockBytes);
            _ = SetAllocatorOption(TrimThresholdOption, 2 * MinMappedBlockBytes);
        }
        catch (EntryPointNotFoundException)
        {
            // musl has no such options, and always returns large blocks.
        }
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetAllocatorOption(int option, int value);
}
