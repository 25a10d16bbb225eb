using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Cli.Databases;

/// <summary>A typed or wrapped dump. It runs on a worker, and arrives in the file that it names or on standard output.</summary>
internal sealed class DumpDownload
{
    private readonly DumpCommand _dump;
    private readonly CliContext _console;
    private readonly LocalDestination? _destination;

    /// <summary>Checks that the dump has somewhere to go, so that no approval is spent otherwise.</summary>
    /// <param name="console">Has the caller's standard output.</param>
    internal DumpDownload(DumpCommand dump, CliContext console)
    {
        _dump = dump;
        _console = console;
        if (dump.File is not (null or Sessions.FileCopy.OutputPath))
            _destination = new(Path.Combine(console.CurrentDirectory, dump.File), "");
        else if (console.OpenOutput is null)
            throw new CliFailureException("a dump is not printed to a terminal. Redirect it to a file or a program.", ExitCodes.Usage);
    }

    /// <inheritdoc cref="FileDownloader.NewFileMode"/>
    internal UnixFileMode? NewFileMode { get; init; }

    /// <summary>The command that the worker runs.</summary>
    internal string Command => _dump.RemoveFile().ToText();

    /// <summary>Runs the request of <c>cavra do</c> if its target is a database, and returns the exit code. Otherwise returns null.</summary>
    internal static async Task<int?> TryRunAsync(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter, bool shouldDetach)
    {
        if (Actors.Targets.TargetReference.Parse(request.Target) is not { Kind: Actors.Targets.TargetKindNames.Database } database)
            return null;
        if (!DumpCommand.IsDump(request.Command ?? ""))
            throw new CliFailureException($"a database runs only pg_dump or mysqldump. For SQL, use: {CliExecutable.Name} sql", ExitCodes.Usage);

        var dump = DumpCommand.Parse(request.Command!, out var problem) ?? throw new CliFailureException(problem!, ExitCodes.Usage);
        var download = new DumpDownload(dump, shouldDetach ? call.Context with { OpenOutput = () => Stream.Null } : call.Context);
        request.Target = null;
        download.AddTo(request, database.Name);
        var run = await submitter.StartAsync(call, request);
        if (shouldDetach)
            return await SqlExportCommand.ReportDetachedAsync(call, run, dump.File ?? "FILE");

        // Standard output is only for the dump.
        var status = call.Context with { Out = call.Context.Error };
        var exitCode = await DoCommand.WatchCommandAsync(call with { Context = status, Printer = new(status, isJson: false) }, run, null);
        return exitCode == ExitCodes.Ok ? await download.FetchAsync(call, run.SessionId) : exitCode;
    }

    internal CommandOfHandRequest AddTo(CommandOfHandRequest request, string database)
    {
        request.Database = database;
        request.Command = Command;
        request.Set("download", ApiValue.FromProperties([new("path", Sessions.FileCopy.OutputPath)]));
        return request;
    }

    /// <summary>Delivers the dump of a completed run, and returns the exit code.</summary>
    internal async Task<int> FetchAsync(ApiCommandContext call, long run)
    {
        if (_destination is not null)
            return await new FileDownloader(call) { NewFileMode = NewFileMode }.FetchAsync(run, _destination.FullPath);

        await new OutputDownload(call, _console).WriteAsync(run);
        return ExitCodes.Ok;
    }
}
