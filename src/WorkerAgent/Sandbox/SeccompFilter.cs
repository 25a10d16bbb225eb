using System.Runtime.InteropServices;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Builds the seccomp filter as a classic BPF program for <c>bwrap --seccomp</c> (the same table as OCI's <c>linux.seccomp</c>). Every
/// profile uses a deny list. The strictest adds an allow list, under which unlisted calls fail with <c>ENOSYS</c>. A call in another ABI
/// (32-bit or x32) kills the process, because its numbers have different meanings.
/// </summary>
internal static class SeccompFilter
{
    private const uint Allow = 0x7fff0000;
    private const uint KillProcess = 0x80000000;
    private const uint Error = 0x00050000;
    private const uint ErrorPermission = Error | 1;
    private const uint ErrorNoSuchCall = Error | 38;
    private const uint ErrorFamily = Error | 97;
    private const uint NothingDone = Error;
    private const uint X32Bit = 0x40000000;

    // CLONE_NEWNS, NEWCGROUP, NEWUTS, NEWIPC, NEWUSER, NEWPID, NEWNET.
    private const uint NewNamespaces = 0x00020000 | 0x02000000 | 0x04000000 | 0x08000000 | 0x10000000 | 0x20000000 | 0x40000000;
    private const uint PushTerminalInput = 0x5412;
    private const uint LinuxConsole = 0x541C;

    // `S_ISUID` and `S_ISGID`. A setuid or setgid file would keep its effect outside the sandbox.
    private const uint CarriesRights = 0x800 | 0x400;

    // `O_CREAT` and `__O_TMPFILE`. The kernel reads the mode argument only if one of these is set.
    private const uint MakesFile = 0x40 | 0x400000;
    private const uint CoreLimit = 4;

    // `AF_UNIX`, `AF_INET`, `AF_INET6` and `AF_NETLINK` (needed by `ss` and `getaddrinfo`). `AF_VSOCK` in particular must stay blocked,
    // because network namespaces do not isolate it.
    private static readonly uint[] SocketFamilies = [1, 2, 10, 16];

    /// <summary>Whether the filter supports this machine's processor architecture.</summary>
    internal static bool IsSupported => RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>Builds the filter for this machine's architecture.</summary>
    internal static byte[] Build(SeccompKind kind) => Build(RuntimeInformation.ProcessArchitecture, kind);

    internal static byte[] Build(Architecture architecture, SeccompKind kind)
    {
        var program = new BpfProgram();
        program.LoadArchitecture();
        program.Unless(architecture == Architecture.X64 ? 0xC000003Eu : 0xC00000B7u, KillProcess);
        program.LoadNumber();
        if (architecture == Architecture.X64)
            program.IfAtLeast(X32Bit, KillProcess);
        foreach (var call in SeccompCalls.Denied)
            program.IfEqual(call.Number(architecture), ErrorPermission);
        foreach (var call in SeccompCalls.Absent)
            program.IfEqual(call.Number(architecture), ErrorNoSuchCall);
        AddArguments(program, architecture);
        if (kind == SeccompKind.AllowList)
            AddRanges(program, architecture);
        program.Return(kind == SeccompKind.AllowList ? ErrorNoSuchCall : Allow);
        return program.Encode();
    }

    /// <summary>Adds the rules for system calls that are allowed or denied depending on their arguments.</summary>
    private static void AddArguments(BpfProgram program, Architecture architecture)
    {
        int Number(SeccompCalls.Call call) => call.Number(architecture);
        program.When(Number(SeccompCalls.Clone), block => block.Load(0).IfAnyBit(NewNamespaces, ErrorPermission).Return(Allow));
        program.When(Number(SeccompCalls.Ioctl), block =>
            block.Load(1).IfEqual(PushTerminalInput, ErrorPermission).IfEqual(LinuxConsole, ErrorPermission).Return(Allow)
        );
        foreach (var call in new[] { SeccompCalls.Socket, SeccompCalls.SocketPair })
            program.When(Number(call), block => block.Load(0).IfOneOf(SocketFamilies, Allow).Return(ErrorFamily));
        foreach (var (call, mode) in SeccompCalls.ModeSetters)
            program.When(Number(call), block => block.Load(mode).IfAnyBit(CarriesRights, ErrorPermission).Return(Allow));
        foreach (var (call, flags, mode) in SeccompCalls.Openers)
            program.When(Number(call), block =>
                block.Load(flags).IfNoBit(MakesFile, Allow).Load(mode).IfAnyBit(CarriesRights, ErrorPermission).Return(Allow)
            );

        // Keep the core dump limit at 1, the only value that also prevents piping dumps to a program outside the sandbox (core(5)).
        // Attempts to change it appear to succeed but have no effect.
        program.When(Number(SeccompCalls.SetLimit), block => block.Load(0).IfEqual(CoreLimit, NothingDone).Return(Allow));
        program.When(Number(SeccompCalls.ProcessLimit), block =>
            block.Load(1).IfNotEqual(CoreLimit, Allow).Load(2).IfNotEqual(0, NothingDone).LoadHigh(2).IfNotEqual(0, NothingDone).Return(Allow)
        );
    }

    /// <summary>Adds the allow list as ranges of system call numbers, which takes a quarter of the comparisons of checking each one.</summary>
    private static void AddRanges(BpfProgram program, Architecture architecture)
    {
        var numbers = SeccompCalls.Allowed.Select(call => call.Number(architecture)).Where(number => number >= 0).Distinct().Order().ToList();
        for (var start = 0; start < numbers.Count;)
        {
            var end = start;
            while (end + 1 < numbers.Count && numbers[end + 1] == numbers[end] + 1)
                end++;
            program.IfBetween((uint)numbers[start], (uint)numbers[end], Allow);
            start = end + 1;
        }
    }
}
