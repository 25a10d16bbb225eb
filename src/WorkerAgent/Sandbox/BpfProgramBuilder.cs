using System.Buffers.Binary;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Builds a classic BPF program over <c>struct seccomp_data</c>. Each condition either returns its verdict or falls through with the value
/// still loaded.
/// </summary>
internal sealed class BpfProgramBuilder
{
    private const ushort LoadWord = 0x20;
    private const ushort JumpEqual = 0x15;
    private const ushort JumpGreater = 0x25;
    private const ushort JumpGreaterOrEqual = 0x35;
    private const ushort JumpBitsSet = 0x45;
    private const ushort ReturnValue = 0x06;
    private const int InstructionBytes = 8;

    // Layout of `struct seccomp_data` (little-endian): syscall number, architecture, instruction pointer and six 64-bit arguments.
    private const uint NumberOffset = 0;
    private const uint ArchitectureOffset = 4;
    private const uint ArgumentsOffset = 16;
    private const uint ArgumentBytes = 8;
    private readonly List<(ushort Code, byte Then, byte Else, uint Value)> _instructions = [];

    internal void LoadSyscallNumber() => AddInstruction(LoadWord, 0, 0, NumberOffset);

    internal void LoadArchitecture() => AddInstruction(LoadWord, 0, 0, ArchitectureOffset);

    /// <summary>Loads the low 32 bits of a syscall argument. The kernel ignores the high bits of flags, modes and commands.</summary>
    internal BpfProgramBuilder LoadArgumentLow(int argument) => AddInstruction(LoadWord, 0, 0, ArgumentsOffset + ((uint)argument * ArgumentBytes));

    internal BpfProgramBuilder LoadArgumentHigh(int argument) =>
        AddInstruction(LoadWord, 0, 0, ArgumentsOffset + ((uint)argument * ArgumentBytes) + 4);

    internal BpfProgramBuilder ReturnVerdict(uint verdict) => AddInstruction(ReturnValue, 0, 0, verdict);

    internal BpfProgramBuilder ReturnUnlessEqual(uint value, uint verdict) => AddInstruction(JumpEqual, 1, 0, value).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfAtLeast(uint value, uint verdict) => AddInstruction(JumpGreaterOrEqual, 0, 1, value).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfEqual(uint value, uint verdict) => AddInstruction(JumpEqual, 0, 1, value).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfNotEqual(uint value, uint verdict) => AddInstruction(JumpEqual, 1, 0, value).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfAnyBitSet(uint bits, uint verdict) => AddInstruction(JumpBitsSet, 0, 1, bits).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfNoBitSet(uint bits, uint verdict) => AddInstruction(JumpBitsSet, 1, 0, bits).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfBetween(uint first, uint last, uint verdict) =>
        first == last
            ? ReturnIfEqual(first, verdict)
            : AddInstruction(JumpGreaterOrEqual, 0, 2, first).AddInstruction(JumpGreater, 1, 0, last).ReturnVerdict(verdict);

    internal BpfProgramBuilder ReturnIfEqualsAny(IEnumerable<uint> values, uint verdict)
    {
        foreach (var value in values)
            ReturnIfEqual(value, verdict);
        return this;
    }

    /// <summary>
    /// Returns the verdict for a syscall. A number of -1 means that this architecture lacks the syscall, and adds no instructions.
    /// </summary>
    internal void ReturnIfSyscall(int syscallNumber, uint verdict)
    {
        if (syscallNumber >= 0)
            ReturnIfEqual((uint)syscallNumber, verdict);
    }

    /// <summary>
    /// Adds a block that runs only for one syscall. The block must end with a return, because it overwrites the loaded syscall number.
    /// </summary>
    internal void AddSyscallBlock(int syscallNumber, Action<BpfProgramBuilder> block)
    {
        if (syscallNumber < 0)
            return;
        var inner = new BpfProgramBuilder();
        block(inner);
        AddInstruction(JumpEqual, 0, checked((byte)inner._instructions.Count), (uint)syscallNumber);
        _instructions.AddRange(inner._instructions);
    }

    /// <summary>Adds a block that runs only if the loaded value is below the limit. The block must end with a return.</summary>
    internal void AddBlockIfBelow(uint limit, Action<BpfProgramBuilder> block)
    {
        var inner = new BpfProgramBuilder();
        block(inner);
        AddInstruction(JumpGreaterOrEqual, checked((byte)inner._instructions.Count), 0, limit);
        _instructions.AddRange(inner._instructions);
    }

    internal byte[] Build()
    {
        var bytes = new byte[_instructions.Count * InstructionBytes];
        for (var i = 0; i < _instructions.Count; i++)
        {
            var target = bytes.AsSpan(i * InstructionBytes);
            BinaryPrimitives.WriteUInt16LittleEndian(target, _instructions[i].Code);
            target[2] = _instructions[i].Then;
            target[3] = _instructions[i].Else;
            BinaryPrimitives.WriteUInt32LittleEndian(target[4..], _instructions[i].Value);
        }

        return bytes;
    }

    private BpfProgramBuilder AddInstruction(ushort code, byte jumpIfTrue, byte jumpIfFalse, uint value)
    {
        _instructions.Add((code, jumpIfTrue, jumpIfFalse, value));
        return this;
    }
}
