namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>What an awk or sed program does, from the least to the most severe.</summary>
internal enum CodeEffect
{
    /// <summary>It is within the supported subset, which only reads.</summary>
    Reads,

    /// <summary>It has no statement that writes or starts a program, but it is outside the supported subset.</summary>
    Unproven,

    /// <summary>It may write a file or start a program.</summary>
    Changes,
}
