namespace Cavra.Actors.Cli.Databases;

/// <summary>The rows of an import.</summary>
/// <param name="Name">The file name that approvers see.</param>
internal sealed record ImportRows(FileStream Content, string Name) : IAsyncDisposable
{
    /// <summary>The name of rows that were piped or are part of a script. Their temporary file means nothing to an approver.</summary>
    internal const string InputName = "stdin";

    public ValueTask DisposeAsync() => Content.DisposeAsync();
}
