using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Runs the seccomp filter in a BPF interpreter, so that both architectures and every table row can be checked on any machine.
/// </summary>
public sealed class SeccompFilterTests
{
    private const uint Allow = 0x7fff0000;
    private const uint Kill = 0x80000000;
    private const uint Permission = 0x00050001;
    private const uint NoSuchCall = 0x00050026;
    private const uint Family = 0x00050061;
    private const uint Nothing = 0x00050000;

    public static TheoryData<Architecture, SeccompKind> Filters =>
        new()
        {
            { Architecture.X64, SeccompKind.DenyList },
            { Architecture.X64, SeccompKind.AllowList },
            { Architecture.Arm64, SeccompKind.DenyList },
            { Architecture.Arm64, SeccompKind.AllowList },
        };

    [Theory, MemberData(nameof(Filters))]
    public void TableRows_AreAnsweredAsTheySay(Architecture architecture, SeccompKind kind)
    {
        var run = Filter(architecture, kind);
        foreach (var call in SeccompSyscallTable.Denied.Where(call => call.GetNumber(architecture) >= 0))
            run(call.GetNumber(architecture), []).ShouldBe(Permission, call.Name);
        foreach (var call in SeccompSyscallTable.Unimplemented)
            run(call.GetNumber(architecture), []).ShouldBe(NoSuchCall, call.Name);
        foreach (var call in SeccompSyscallTable.Allowed.Where(call => call.GetNumber(architecture) >= 0 && call.Name is not ("socket" or "socketpair")))
            run(call.GetNumber(architecture), []).ShouldBe(Allow, call.Name);
        foreach (var unknown in new[] { 600, 1000 })
            run(unknown, []).ShouldBe(kind == SeccompKind.AllowList ? NoSuchCall : Allow);
    }

    [Theory, MemberData(nameof(Filters))]
    public void AnotherNumbering_Kills(Architecture architecture, SeccompKind kind)
    {
        var program = SeccompFilterBuilder.Build(architecture, kind);
        Run(program, 1, 0x40000003, []).ShouldBe(Kill);
        if (architecture == Architecture.X64)
        {
            Run(program, 0x40000000 | 1, 0xC000003E, []).ShouldBe(Kill);
            Run(program, -1, 0xC000003E, []).ShouldBe(Kill);
        }
    }

    [Theory, MemberData(nameof(Filters))]
    public void Arguments_Decide(Architecture architecture, SeccompKind kind)
    {
        var run = Filter(architecture, kind);
        int Number(string name) => SeccompSyscallTable.GetByName(name).GetNumber(architecture);
        foreach (var flag in new ulong[] { 0x00020000, 0x02000000, 0x04000000, 0x08000000, 0x10000000, 0x20000000, 0x40000000 })
            run(Number("clone"), [flag | 17]).ShouldBe(Permission);
        run(Number("clone"), [0x003d0f00]).ShouldBe(Allow);
        // The kernel uses only the lower 32 bits of the ioctl request, so the filter must ignore the upper bits too.
        run(Number("ioctl"), [0, 0x1_0000_5412]).ShouldBe(Permission);
        run(Number("ioctl"), [0, 0x541C]).ShouldBe(Permission);
        run(Number("ioctl"), [0, 0x5401]).ShouldBe(Allow);
        foreach (var family in new ulong[] { 1, 2, 10, 16 })
            run(Number("socket"), [family]).ShouldBe(Allow);
        foreach (var family in new ulong[] { 0, 3, 15, 17, 29, 31, 38, 40, 44 })
            run(Number("socket"), [family]).ShouldBe(Family);
        run(Number("openat"), [0, 0, 0x41, 0x1ED]).ShouldBe(Allow);
        run(Number("openat"), [0, 0, 0, 0x9ED]).ShouldBe(Allow);
        run(Number("openat"), [0, 0, 0x41, 0x9ED]).ShouldBe(Permission);
        run(Number("openat"), [0, 0, 0x410000, 0x9ED]).ShouldBe(Permission);
        run(Number("fchmodat"), [0, 0, 0x400]).ShouldBe(Permission);
        run(Number("prlimit64"), [0, 4, 0, 1]).ShouldBe(Allow);
        run(Number("prlimit64"), [0, 4, 0x1_0000_0000, 0]).ShouldBe(Nothing);
        run(Number("prlimit64"), [0, 4, 8, 0]).ShouldBe(Nothing);
        run(Number("prlimit64"), [0, 7, 8, 0]).ShouldBe(Allow);
        run(Number("setrlimit"), [4, 8]).ShouldBe(Nothing);
    }

    [Fact]
    public void NoCall_IsBothAllowedAndDenied() =>
        SeccompSyscallTable
            .Allowed.Select(call => call.Name)
            .Intersect(SeccompSyscallTable.Denied.Concat(SeccompSyscallTable.Unimplemented).Select(call => call.Name))
            .ShouldBeEmpty();

    private static Func<int, ulong[], uint> Filter(Architecture architecture, SeccompKind kind)
    {
        var program = SeccompFilterBuilder.Build(architecture, kind);
        return (number, arguments) => Run(program, number, architecture == Architecture.X64 ? 0xC000003E : 0xC00000B7, arguments);
    }

    private static uint Run(byte[] program, int number, uint architecture, ulong[] arguments)
    {
        var data = new byte[64];
        BinaryPrimitives.WriteInt32LittleEndian(data, number);
        BinaryPrimitives.WriteUInt32LittleEndian(data.AsSpan(4), architecture);
        for (var i = 0; i < arguments.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(data.AsSpan(16 + (8 * i)), arguments[i]);
        uint value = 0;
        for (var at = 0; ; at++)
        {
            var instruction = program.AsSpan(at * 8, 8);
            var k = BinaryPrimitives.ReadUInt32LittleEndian(instruction[4..]);
            switch (BinaryPrimitives.ReadUInt16LittleEndian(instruction))
            {
                case 0x20:
                    value = BinaryPrimitives.ReadUInt32LittleEndian(data.AsSpan((int)k));
                    break;
                case 0x06:
                    return k;
                case var code:
                    var holds = code switch
                    {
                        0x15 => value == k,
                        0x25 => value > k,
                        0x35 => value >= k,
                        0x45 => (value & k) != 0,
                        _ => throw new InvalidOperationException($"instruction {code:x}"),
                    };
                    at += holds ? instruction[2] : instruction[3];
                    break;
            }
        }
    }
}
