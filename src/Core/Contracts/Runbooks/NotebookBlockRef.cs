using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks;

/// <summary>The notebook block that an ad hoc command runs for.</summary>
/// <param name="Id">The block's ID.</param>
/// <param name="Shell">The shell that runs the command: <c>bash</c>, <c>sh</c> or <c>zsh</c>.</param>
/// <param name="Terminal">The shell state that earlier blocks left.</param>
[GenerateSerializer, Alias("cavra.notebook-block-ref"), Immutable]
public sealed record NotebookBlockRef(string Id, string Shell, SharedTerminal Terminal)
{
    /// <summary>The run input that holds the block's ID.</summary>
    public const string IdInput = "block";

    /// <summary>The command with placeholders instead of the incident's values, if it has any. Runbook drafts use it.</summary>
    [Id(3)] public string? Template { get; init; }
}
