using System.Runtime.InteropServices;

namespace Cavra.Actors.Sessions;

/// <summary>Identifies a chunk of one of a step's files in a worker's request.</summary>
/// <param name="FileIndex">The file's position in <see cref="PlannedStep.Files"/>.</param>
/// <param name="Number">The chunk's number in the file, from 1.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct StepFileChunk(int FileIndex, int Number)
{
    /// <summary>The step's other stored chunks have numbers up to this one.</summary>
    public const int Offset = 700_000;

    // A folder has at most 1,280 chunks, because each of its parts can end with a short one.
    private const int NumbersPerFile = 2000;

    public static StepFileChunk FromStepNumber(int number) => new((number - Offset) / NumbersPerFile, (number - Offset) % NumbersPerFile);

    /// <summary>Returns the chunk's number among all chunks of the step.</summary>
    public int ToStepNumber() => Offset + (FileIndex * NumbersPerFile) + Number;
}
