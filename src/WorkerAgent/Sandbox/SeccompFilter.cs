using System.Runtime.InteropServices;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// The system-call filter as a classic BPF program (<c>bwrap --seccomp</c>, the same table as OCI's <c>linux.seccomp</c>). Two kinds: a deny list,
/// and for the strictest profile an allow list on top of it, where what is not named does not exist. A call in another architecture's numbering
/// (32-bit, x32) kills the process, because the numbers would mean something else there.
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

    // S_ISUID, S_ISGID: a file that carries its owner's rights would carry them on the host, too.
    private const uint CarriesRights = 0x800 | 0x400;

    // O_CREAT, __O_TMPFILE: only then is the mode read.
    private const uint MakesFile = 0x40 | 0x400000;
    private const uint CoreLimit = 4;

    // AF_UNIX, AF_INET, AF_INET6, AF_NETLINK (ss and getaddrinfo need the last). AF_VSOCK above all is not held by a network namespace.
    private static readonly uint[] SocketFamilies = [1, 2, 10, 16];

    /// <summary>Whether the filter is known for the processor of this machine.</summary>
    internal static bool IsSupported => RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>The program for this machine.</summary>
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

    /// <summary>Calls that are decided by what they are given.</summary>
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

        // The limit on core dumps stays at 1, which alone also stops dumps that go to a program of the host (core(5)); programs that want 0 hear that
        // it is done.
        program.When(Number(SeccompCalls.SetLimit), block => block.Load(0).IfEqual(CoreLimit, NothingDone).Return(Allow));
        program.When(Number(SeccompCalls.ProcessLimit), block =>
            block.Load(1).IfNotEqual(CoreLimit, Allow).Load(2).IfNotEqual(0, NothingDone).LoadHigh(2).IfNotEqual(0, NothingDone).Return(Allow)
        );
    }

    /// <summary>The allowed numbers as ranges: a quarter of the comparisons that one by one would take.</summary>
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
