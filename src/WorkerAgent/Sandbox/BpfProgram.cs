using System.Buffers.Binary;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Builds a classic BPF program over <c>struct seccomp_data</c>. Each condition either returns its verdict or falls through with the value
/// still loaded.
/// </summary>
internal sealed class BpfProgram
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

    internal void LoadNumber() => Add(LoadWord, 0, 0, NumberOffset);

    internal void LoadArchitecture() => Add(LoadWord, 0, 0, ArchitectureOffset);

    /// <summary>Loads the low 32 bits of a syscall argument. The kernel ignores the high bits of flags, modes and commands.</summary>
    internal BpfProgram Load(int argument) => Add(LoadWord, 0, 0, ArgumentsOffset + ((uint)argument * ArgumentBytes));

    internal BpfProgram LoadHigh(int argument) => Add(LoadWord, 0, 0, ArgumentsOffset + ((uint)argument * ArgumentBytes) + 4);

    internal BpfProgram Return(uint verdict) => Add(ReturnValue, 0, 0, verdict);

    internal BpfProgram Unless(uint value, uint verdict) => Add(JumpEqual, 1, 0, value).Return(verdict);

    internal BpfProgram IfAtLeast(uint value, uint verdict) => Add(JumpGreaterOrEqual, 0, 1, value).Return(verdict);

    internal BpfProgram IfEqual(uint value, uint verdict) => Add(JumpEqual, 0, 1, value).Return(verdict);

    internal BpfProgram IfNotEqual(uint value, uint verdict) => Add(JumpEqual, 1, 0, value).Return(verdict);

    internal BpfProgram IfAnyBit(uint bits, uint verdict) => Add(JumpBitsSet, 0, 1, bits).Return(verdict);

    internal BpfProgram IfNoBit(uint bits, uint verdict) => Add(JumpBitsSet, 1, 0, bits).Return(verdict);

    internal BpfProgram IfBetween(uint first, uint last, uint verdict) =>
        first == last ? IfEqual(first, verdict) : Add(JumpGreaterOrEqual, 0, 2, first).Add(JumpGreater, 1, 0, last).Return(verdict);

    internal BpfProgram IfOneOf(IEnumerable<uint> values, uint verdict)
    {
        foreach (var value in values)
            IfEqual(value, verdict);
        return this;
    }

    /// <summary>
    /// Returns the verdict for a syscall. A number of -1 means that this architecture lacks the syscall, and adds no instructions.
    /// </summary>
    internal void IfEqual(int number, uint verdict)
    {
        if (number >= 0)
            IfEqual((uint)number, verdict);
    }

    /// <summary>
    /// Adds a block that runs only for one syscall. The block must end with a return, because it overwrites the loaded syscall number.
    /// </summary>
    internal void When(int number, Action<BpfProgram> block)
    {
        if (number < 0)
            return;
        var inner = new BpfProgram();
        block(inner);
        Add(JumpEqual, 0, checked((byte)inner._instructions.Count), (uint)number);
        _instructions.AddRange(inner._instructions);
    }

    internal byte[] Encode()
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

    private BpfProgram Add(ushort code, byte then, byte otherwise, uint value)
    {
        _instructions.Add((code, then, otherwise, value));
        return this;
    }
}
