namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>The side effects of an awk or sed program, ordered from least to most severe.</summary>
internal enum CodeEffect
{
    /// <summary>The program is within the supported read-only subset.</summary>
    ReadOnly,

    /// <summary>The program has no statement that writes or starts a process, but it is outside the supported subset.</summary>
    Unproven,

    /// <summary>The program may write a file or start a process.</summary>
    Mutating,
}
