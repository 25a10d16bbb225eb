using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Runs the seccomp filter in a BPF interpreter, so that both architectures and every table row can be checked on any machine.
/// </summary>
public sealed class SeccompFilterBuilderTests
{
    private const uint Allow = 0x7fff0000;
    private const uint Kill = 0x80000000;
    private const uint Eperm = 0x00050001;
    private const uint Enosys = 0x00050026;
    private const uint Eafnosupport = 0x00050061;
    private const uint SkipWithSuccess = 0x00050000;

    public static TheoryData<Architecture, SeccompKind> Filters =>
        new()
        {
            { Architecture.X64, SeccompKind.DenyList },
            { Architecture.X64, SeccompKind.AllowList },
            { Architecture.Arm64, SeccompKind.DenyList },
            { Architecture.Arm64, SeccompKind.AllowList },
        };

    [Theory, MemberData(nameof(Filters))]
    public void Filter_EachSyscall_ReturnsActionFromTable(Architecture architecture, SeccompKind kind)
    {
        var evaluate = CreateEvaluator(architecture, kind);
        foreach (var call in SeccompSyscallTable.Denied.Where(call => call.GetNumber(architecture) >= 0))
            evaluate(call.GetNumber(architecture), []).ShouldBe(Eperm, call.Name);
        foreach (var call in SeccompSyscallTable.Unimplemented)
            evaluate(call.GetNumber(architecture), []).ShouldBe(Enosys, call.Name);
        foreach (var call in SeccompSyscallTable.Allowed.Where(call => call.GetNumber(architecture) >= 0 && call.Name is not ("socket" or "socketpair")))
            evaluate(call.GetNumber(architecture), []).ShouldBe(Allow, call.Name);
        var listed = SeccompSyscallTable.Denied.Concat(SeccompSyscallTable.Unimplemented).Concat(SeccompSyscallTable.Allowed)
            .Concat(SeccompSyscallTable.ModeSettingCalls.Select(rule => rule.Call)).Select(call => call.GetNumber(architecture));
        foreach (var unknown in Enumerable.Range(0, 1024).Except(listed))
            evaluate(unknown, []).ShouldBe(kind == SeccompKind.AllowList ? Enosys : Allow, $"system call {unknown}");
    }

    [Theory, MemberData(nameof(Filters))]
    public void Filter_ForeignAbi_KillsProcess(Architecture architecture, SeccompKind kind)
    {
        var program = SeccompFilterBuilder.Build(architecture, kind);
        InterpretBpf(program, 1, 0x40000003, []).ShouldBe(Kill);
        if (architecture == Architecture.X64)
        {
            InterpretBpf(program, 0x40000000 | 1, 0xC000003E, []).ShouldBe(Kill);
            InterpretBpf(program, -1, 0xC000003E, []).ShouldBe(Kill);
        }
    }

    [Theory, MemberData(nameof(Filters))]
    public void Filter_ArgumentRules_AllowOnlySafeValues(Architecture architecture, SeccompKind kind)
    {
        var evaluate = CreateEvaluator(architecture, kind);
        int GetSyscallNumber(string name) => SeccompSyscallTable.GetByName(name).GetNumber(architecture);
        foreach (var flag in new ulong[] { 0x00020000, 0x02000000, 0x04000000, 0x08000000, 0x10000000, 0x20000000, 0x40000000 })
            evaluate(GetSyscallNumber("clone"), [flag | 17]).ShouldBe(Eperm);
        evaluate(GetSyscallNumber("clone"), [0x003d0f00]).ShouldBe(Allow);
        // The kernel uses only the lower 32 bits of the ioctl request, so the filter must ignore the upper bits too.
        evaluate(GetSyscallNumber("ioctl"), [0, 0x1_0000_5412]).ShouldBe(Eperm);
        evaluate(GetSyscallNumber("ioctl"), [0, 0x541C]).ShouldBe(Eperm);
        evaluate(GetSyscallNumber("ioctl"), [0, 0x5401]).ShouldBe(Allow);
        foreach (var family in new ulong[] { 1, 2, 10, 16 })
            evaluate(GetSyscallNumber("socket"), [family]).ShouldBe(Allow);
        foreach (var family in new ulong[] { 0, 3, 15, 17, 29, 31, 38, 40, 44 })
            evaluate(GetSyscallNumber("socket"), [family]).ShouldBe(Eafnosupport);
        evaluate(GetSyscallNumber("openat"), [0, 0, 0x41, 0x1ED]).ShouldBe(Allow);
        evaluate(GetSyscallNumber("openat"), [0, 0, 0, 0x9ED]).ShouldBe(Allow);
        evaluate(GetSyscallNumber("openat"), [0, 0, 0x41, 0x9ED]).ShouldBe(Eperm);
        evaluate(GetSyscallNumber("openat"), [0, 0, 0x410000, 0x9ED]).ShouldBe(Eperm);
        evaluate(GetSyscallNumber("fchmodat"), [0, 0, 0x400]).ShouldBe(Eperm);
        evaluate(GetSyscallNumber("prlimit64"), [0, 4, 0, 1]).ShouldBe(Allow);
        evaluate(GetSyscallNumber("prlimit64"), [0, 4, 0x1_0000_0000, 0]).ShouldBe(SkipWithSuccess);
        evaluate(GetSyscallNumber("prlimit64"), [0, 4, 8, 0]).ShouldBe(SkipWithSuccess);
        evaluate(GetSyscallNumber("prlimit64"), [0, 7, 8, 0]).ShouldBe(Allow);
        evaluate(GetSyscallNumber("setrlimit"), [4, 8]).ShouldBe(SkipWithSuccess);
    }

    [Fact]
    public void SyscallTable_AllowedAndDeniedLists_DoNotOverlap() =>
        SeccompSyscallTable
            .Allowed.Select(call => call.Name)
            .Intersect(SeccompSyscallTable.Denied.Concat(SeccompSyscallTable.Unimplemented).Select(call => call.Name))
            .ShouldBeEmpty();

    private static Func<int, ulong[], uint> CreateEvaluator(Architecture architecture, SeccompKind kind)
    {
        var program = SeccompFilterBuilder.Build(architecture, kind);
        return (number, arguments) => InterpretBpf(program, number, architecture == Architecture.X64 ? 0xC000003E : 0xC00000B7, arguments);
    }

    private static uint InterpretBpf(byte[] program, int syscallNumber, uint architecture, ulong[] arguments)
    {
        var data = new byte[64];
        BinaryPrimitives.WriteInt32LittleEndian(data, syscallNumber);
        BinaryPrimitives.WriteUInt32LittleEndian(data.AsSpan(4), architecture);
        for (var i = 0; i < arguments.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(data.AsSpan(16 + (8 * i)), arguments[i]);
        uint accumulator = 0;
        for (var index = 0; ; index++)
        {
            var instruction = program.AsSpan(index * 8, 8);
            var operand = BinaryPrimitives.ReadUInt32LittleEndian(instruction[4..]);
            switch (BinaryPrimitives.ReadUInt16LittleEndian(instruction))
            {
                case 0x20:
                    accumulator = BinaryPrimitives.ReadUInt32LittleEndian(data.AsSpan((int)operand));
                    break;
                case 0x06:
                    return operand;
                case var code:
                    var isTrue = code switch
                    {
                        0x15 => accumulator == operand,
                        0x25 => accumulator > operand,
                        0x35 => accumulator >= operand,
                        0x45 => (accumulator & operand) != 0,
                        _ => throw new InvalidOperationException($"instruction {code:x}"),
                    };
                    index += isTrue ? instruction[2] : instruction[3];
                    break;
            }
        }
    }
}
