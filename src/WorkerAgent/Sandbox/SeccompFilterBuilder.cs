using System.Runtime.InteropServices;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Builds the seccomp filter as a classic BPF program for <c>bwrap --seccomp</c> (the same table as OCI's <c>linux.seccomp</c>). Every
/// profile uses a deny list. The strictest adds an allow list, under which unlisted calls fail with <c>ENOSYS</c>. A call in another ABI
/// (32-bit or x32) kills the process, because its numbers have different meanings.
/// </summary>
internal static class SeccompFilterBuilder
{
    private const uint Allow = 0x7fff0000;
    private const uint KillProcess = 0x80000000;
    private const uint ReturnErrno = 0x00050000;
    private const uint ErrorPermission = ReturnErrno | 1;
    private const uint ErrorNoSuchCall = ReturnErrno | 38;
    private const uint ErrorUnsupportedFamily = ReturnErrno | 97;
    private const uint FakeSuccess = ReturnErrno;
    private const uint X32Bit = 0x40000000;
    private const int GroupSize = 32;
    private const int LastGroupStart = 14 * GroupSize;

    // CLONE_NEWNS, NEWCGROUP, NEWUTS, NEWIPC, NEWUSER, NEWPID, NEWNET.
    private const uint NewNamespaceFlags = 0x00020000 | 0x02000000 | 0x04000000 | 0x08000000 | 0x10000000 | 0x20000000 | 0x40000000;
    private const uint IoctlTiocsti = 0x5412;
    private const uint IoctlTioclinux = 0x541C;

    // `S_ISUID` and `S_ISGID`. A setuid or setgid file would keep its effect outside the sandbox.
    private const uint SetIdModeBits = 0x800 | 0x400;

    // `O_CREAT` and `__O_TMPFILE`. The kernel reads the mode argument only if one of these is set.
    private const uint CreateFileFlags = 0x40 | 0x400000;
    private const uint RlimitCore = 4;

    // `AF_UNIX`, `AF_INET`, `AF_INET6` and `AF_NETLINK` (needed by `ss` and `getaddrinfo`). `AF_VSOCK` in particular must stay blocked,
    // because network namespaces do not isolate it.
    private static readonly uint[] AllowedSocketFamilies = [1, 2, 10, 16];

    /// <summary>Whether the filter supports this machine's processor architecture.</summary>
    internal static bool IsSupported => RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>Builds the filter for this machine's architecture.</summary>
    internal static byte[] Build(SeccompKind kind) => Build(RuntimeInformation.ProcessArchitecture, kind);

    internal static byte[] Build(Architecture architecture, SeccompKind kind)
    {
        var program = new BpfProgramBuilder();
        program.LoadArchitecture();
        program.ReturnUnlessEqual(architecture == Architecture.X64 ? 0xC000003Eu : 0xC00000B7u, KillProcess);
        program.LoadSyscallNumber();
        if (architecture == Architecture.X64)
            program.ReturnIfAtLeast(X32Bit, KillProcess);
        // When a filter is installed, the kernel evaluates it once for every system call number. Grouping the rules by number shortens
        // each evaluation.
        for (var first = 0; first < LastGroupStart; first += GroupSize)
        {
            var (start, end) = (first, first + GroupSize);
            program.AddBlockIfBelow((uint)end, group => AddRules(group, kind, call => GetNumberInRange(call, architecture, start, end)));
        }

        AddRules(program, kind, call => GetNumberInRange(call, architecture, LastGroupStart, int.MaxValue));
        return program.Build();
    }

    /// <summary>Returns the call's number, or -1 if it is outside the range.</summary>
    private static int GetNumberInRange(SeccompSyscallTable.SyscallDefinition call, Architecture architecture, int start, int end) =>
        call.GetNumber(architecture) is var number && number >= start && number < end ? number : -1;

    /// <summary>Adds the rules for one group of system calls, followed by the default verdict.</summary>
    /// <param name="getNumber">Returns a call's number, or -1 if the call is not in the group.</param>
    private static void AddRules(BpfProgramBuilder program, SeccompKind kind, Func<SeccompSyscallTable.SyscallDefinition, int> getNumber)
    {
        foreach (var call in SeccompSyscallTable.Denied)
            program.ReturnIfSyscall(getNumber(call), ErrorPermission);
        foreach (var call in SeccompSyscallTable.Unimplemented)
            program.ReturnIfSyscall(getNumber(call), ErrorNoSuchCall);
        AddArgumentRules(program, getNumber);
        if (kind == SeccompKind.AllowList)
            AddAllowedRanges(program, getNumber);
        program.ReturnVerdict(kind == SeccompKind.AllowList ? ErrorNoSuchCall : Allow);
    }

    /// <summary>Adds the rules for system calls that are allowed or denied depending on their arguments.</summary>
    private static void AddArgumentRules(BpfProgramBuilder program, Func<SeccompSyscallTable.SyscallDefinition, int> getNumber)
    {
        program.AddSyscallBlock(getNumber(SeccompSyscallTable.Clone),
            block => block.LoadArgumentLow(0).ReturnIfAnyBitSet(NewNamespaceFlags, ErrorPermission).ReturnVerdict(Allow));
        program.AddSyscallBlock(getNumber(SeccompSyscallTable.Ioctl), block =>
            block.LoadArgumentLow(1).ReturnIfEqual(IoctlTiocsti, ErrorPermission).ReturnIfEqual(IoctlTioclinux, ErrorPermission).ReturnVerdict(Allow)
        );
        foreach (var call in new[] { SeccompSyscallTable.Socket, SeccompSyscallTable.SocketPair })
            program.AddSyscallBlock(getNumber(call),
                block => block.LoadArgumentLow(0).ReturnIfEqualsAny(AllowedSocketFamilies, Allow).ReturnVerdict(ErrorUnsupportedFamily));
        foreach (var (call, mode) in SeccompSyscallTable.ModeSettingCalls)
            program.AddSyscallBlock(
                getNumber(call), block => block.LoadArgumentLow(mode).ReturnIfAnyBitSet(SetIdModeBits, ErrorPermission).ReturnVerdict(Allow));
        foreach (var (call, flags, mode) in SeccompSyscallTable.OpenCalls)
            program.AddSyscallBlock(getNumber(call), block =>
                block.LoadArgumentLow(flags).ReturnIfNoBitSet(CreateFileFlags, Allow).LoadArgumentLow(mode)
                    .ReturnIfAnyBitSet(SetIdModeBits, ErrorPermission).ReturnVerdict(Allow)
            );

        // Keep the core dump limit at 1, the only value that also prevents piping dumps to a program outside the sandbox (core(5)).
        // Attempts to change it appear to succeed but have no effect.
        program.AddSyscallBlock(getNumber(SeccompSyscallTable.Setrlimit),
            block => block.LoadArgumentLow(0).ReturnIfEqual(RlimitCore, FakeSuccess).ReturnVerdict(Allow));
        program.AddSyscallBlock(getNumber(SeccompSyscallTable.Prlimit64), block =>
            block.LoadArgumentLow(1).ReturnIfNotEqual(RlimitCore, Allow).LoadArgumentLow(2).ReturnIfNotEqual(0, FakeSuccess).LoadArgumentHigh(2)
                .ReturnIfNotEqual(0, FakeSuccess).ReturnVerdict(Allow)
        );
    }

    /// <summary>Adds the allow list as ranges of system call numbers, which takes a quarter of the comparisons of checking each one.</summary>
    private static void AddAllowedRanges(BpfProgramBuilder program, Func<SeccompSyscallTable.SyscallDefinition, int> getNumber)
    {
        var numbers = SeccompSyscallTable.Allowed.Select(getNumber).Where(number => number >= 0).Distinct().Order().ToList();
        for (var start = 0; start < numbers.Count;)
        {
            var end = start;
            while (end + 1 < numbers.Count && numbers[end + 1] == numbers[end] + 1)
                end++;
            program.ReturnIfBetween((uint)numbers[start], (uint)numbers[end], Allow);
            start = end + 1;
        }
    }
}
