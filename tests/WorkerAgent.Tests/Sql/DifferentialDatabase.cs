using System.Diagnostics;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>
/// A temporary database with a table <c>t</c>, a sequence <c>s</c> and an idle connection. Statements run through the real client without
/// any restriction. Statements that write files or start programs affect only <see cref="Folder"/>.
/// </summary>
internal abstract class DifferentialDatabase : IAsyncDisposable
{
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMinutes(5);

    protected DifferentialDatabase() => File.SetUnixFileMode(Folder, (UnixFileMode)0b111_111_111);

    /// <summary>Statements and client commands that modify state.</summary>
    public abstract string[] WritingStatements { get; }

    /// <summary>Expressions that modify state when they are used in <c>select ... from t</c>.</summary>
    public abstract string[] WritingExpressions { get; }

    /// <summary>Clauses that write or lock after <c>select ... from t</c>.</summary>
    public abstract string[] WritingClauses { get; }

    /// <summary>Statements and client commands other than queries. Some are harmless and some are not.</summary>
    public abstract string[] OtherStatements { get; }

    /// <summary>The client's working directory.</summary>
    protected string Folder { get; } = Directory.CreateTempSubdirectory("cavra-sql-").FullName;

    /// <summary>Deletes the files that statements created, and restores the table, the sequence and the idle connection.</summary>
    public async Task ResetStateAsync()
    {
        foreach (var file in Directory.GetFiles(Folder))
            File.Delete(file);
        await CreateObjectsAsync();
    }

    /// <summary>Returns a snapshot of all state that a statement could change.</summary>
    public async Task<string> ReadStateAsync() => $"{await ReadDatabaseStateAsync()} files: {string.Join(' ', Directory.GetFiles(Folder).Order())}";

    /// <summary>Returns the client command line that the classifier evaluates for a statement.</summary>
    public abstract string[] CreateCommand(string sql);

    /// <summary>Runs statements in one client process and returns the number that failed.</summary>
    /// <param name="variant">Selects settings that change how the client or server parses quotes.</param>
    public abstract Task<int> RunStatementsAsync(IReadOnlyList<string> statements, int variant);

    public abstract Task<string[]> ListFunctionsAsync();

    public virtual ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    protected abstract Task CreateObjectsAsync();

    protected abstract Task<string> ReadDatabaseStateAsync();

    protected async Task<(string Output, string[] Errors)> RunClientAsync(string program, IEnumerable<string> arguments)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["HOME"] = Folder },
        };
        using var process = Process.Start(startInfo)!;
        process.StandardInput.Close();
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()).WaitAsync(ClientTimeout);
        await process.WaitForExitAsync().WaitAsync(ClientTimeout);
        return (texts[0], texts[1].Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
