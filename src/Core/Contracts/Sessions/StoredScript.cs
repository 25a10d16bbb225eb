namespace Cavra.Actors.Sessions;

/// <summary>A script or playbook in a runbook's folder that a step names. The step's digest covers the whole folder.</summary>
[GenerateSerializer, Alias("cavra.stored-script"), Immutable]
public sealed record StoredScript
{
    /// <summary>The file's path in the folder.</summary>
    [Id(0)] public required string Path { get; init; }

    /// <summary>The steps that name the file, directly or through another script.</summary>
    [Id(1)] public required ImmutableArray<int> StepNumbers { get; init; }

    /// <summary>The content, with secrets masked. Null if it is not shown, which a warning explains.</summary>
    [Id(2)] public string? Text { get; init; }

    /// <summary>Warnings for approvers. They change no decision or quorum.</summary>
    [Id(3)] public ImmutableArray<string> Warnings { get; init; } = [];
}
