using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Sql.Psql;
using Cavra.Actors.Client;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>Receives the rows of an export. They stay on the server until the call has delivered them, so that a retry can get them too.</summary>
/// <param name="file">Null for standard output.</param>
internal sealed class ExportDestination(CallContext context, SqlExport export, LocalDestination? file)
{
    private const int MaxTerminalBytes = 16 * 1024 * 1024;

    private string? _resource;

    /// <summary>Returns the number of rows in the file, or null if they went to standard output.</summary>
    internal async Task<long?> FetchAsync(long run)
    {
        _resource = $"{context.Api.Client.Executions[run].Path}/download";
        var download = await context.Api.Api.SendAsync<ApiValue>(new(HttpMethod.Get, _resource), context.Api.CancellationToken);
        if (file is null)
        {
            await PrintAsync(download);
            return null;
        }

        await file.ReplaceAsync(stream => ReceiveAsync(download, stream), LocalDestination.UsualMode);
        await using var rows = File.OpenRead(file.FullPath);
        return CopyRowCounter.Count(rows, export);
    }

    internal Task ReleaseAsync() => _resource is null ? Task.CompletedTask : new ChunkClient(context.Api).DiscardAsync(_resource);

    private async Task PrintAsync(ApiValue download)
    {
        if (!context.Console.IsTerminal)
        {
            await using var output = Console.OpenStandardOutput();
            await ReceiveAsync(download, output);
            return;
        }

        if (download["size"].Number > MaxTerminalBytes)
            throw new CliFailureException("the export is too large for a terminal. Repeat the command, and redirect its output.");
        using var rows = new MemoryStream();
        await ReceiveAsync(download, rows);
        new ClientOutput(context.Console).Write(Encoding.UTF8.GetString(rows.ToArray()));
    }

    private async Task ReceiveAsync(ApiValue download, Stream destination)
    {
        var size = download["size"].Number ?? 0;
        using var progress = new CopyProgressPrinter(context.Api.Context, "rows", size);
        if (await new ChunkClient(context.Api).ReceiveAsync(_resource!, destination, size, progress) != download["sha256"].Text)
            throw CliFailureException.WithCode(ApiError.DigestMismatch, "the exported rows do not match their hash.");
    }
}
