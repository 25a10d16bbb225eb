using System.Security.Cryptography;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Ssh;

/// <summary>Translates a call of scp into the transfer that <c>cavra cp</c> would make.</summary>
internal static class ScpDropIn
{
    internal static async Task<WrappedCall> TranslateAsync(CallContext context, string[] words)
    {
        var arguments = SshArguments.Parse(words, isScp: true);
        var paths = arguments.Operands;
        var remotes = paths.ConvertAll(SplitRemote);
        var isUpload = remotes.Count(other => other is not null) == 1 && paths.Count <= AdHocCommand.MaxCommandsPerSession + 1;
        var remote = remotes switch
        {
            [{ } source, null] => source,
            [null, .., { } target] when isUpload => target,
            _ => throw new CliFailureException($"Cavra copies up to {AdHocCommand.MaxCommandsPerSession} files to a host, or one from it, so nothing "
                + $"was sent. Use `scp FILE... HOST:PATH` or `scp HOST:FILE PATH`, or see: {CliExecutable.Name} cp --help"),
        };
        var host = await HostMapper.FindAsync(context, remote.Destination, arguments);
        var file = new RemoteFile(host.Name, remote.Path) { Ticket = context.SelectTicket(host.Environment) };
        return remotes[0] is null ? await TranslateUploadAsync(context, paths[..^1], file) : TranslateDownload(context, file, paths[1]);
    }

    /// <summary>Returns the hash of a file to upload.</summary>
    internal static async Task<byte[]> HashFileAsync(CallContext context, string path)
    {
        if (!Path.Exists(Path.Combine(context.Console.CurrentDirectory, path)))
            throw new ProgramFailureException($"{path}: No such file or directory");
        await using var file = UploadSource.Open(context.Api, path);
        file.Position = 0;
        return await SHA256.HashDataAsync(file, context.Api.CancellationToken);
    }

    /// <summary>As in scp, a slash before the first colon makes an operand local.</summary>
    private static (string Destination, string Path)? SplitRemote(string operand)
    {
        if (operand.StartsWith("scp://", StringComparison.Ordinal))
            throw new CliFailureException("Cavra does not support scp:// URLs, so nothing was sent. Write HOST:PATH.");
        var bracket = operand.IndexOf("]:", StringComparison.Ordinal);
        var isBracketed = bracket > 0 && operand.Split('@')[^1].StartsWith('[');
        var colon = isBracketed ? bracket + 1 : operand.IndexOf(':', StringComparison.Ordinal);
        return colon <= 0 || operand.AsSpan(0, colon).Contains('/') ? null : (operand[..colon], operand[(colon + 1)..]);
    }

    private static async Task<WrappedCall> TranslateUploadAsync(CallContext context, List<string> sources, RemoteFile target)
    {
        var hashes = new List<byte[]>();
        foreach (var source in sources)
            hashes.Add(await HashFileAsync(context, source));
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, ["upload", target.Hosts, target.Path, .. sources], hashes);

        // Several files need a directory.
        var uploader = new FileUploader(context.Api, sources.Count > 1 && target.Path.Length > 0 ? target with { Path = target.Path + "/" } : target);
        var uploads = new List<PreparedUpload>();
        return new(target.Ticket!, fingerprint, () => AsProgramAsync(PrepareAsync))
        {
            Effect = CallEffect.Change,
            FinishAsync = _ => Task.WhenAll(uploads.Select(upload => upload.ReleaseAsync(context.Api))),
        };

        async Task<CommandOfHandRequest> PrepareAsync()
        {
            foreach (var source in sources)
                uploads.Add(await uploader.PrepareAsync(source));
            var request = new CommandOfHandRequest();
            uploads[0].Item.CopyTo(request);
            if (uploads.Count > 1)
                request.Set("then", ApiValue.FromItems(uploads.Skip(1).Select(upload => ApiValue.From(upload.Item))));
            return request;
        }
    }

    private static WrappedCall TranslateDownload(CallContext context, RemoteFile source, string localPath)
    {
        if (source.Path.AsSpan().ContainsAny('*', '?'))
            throw new CliFailureException("Cavra expands no wildcards in a download, so nothing was sent. Name one file, or pack them with tar.");
        var downloader = new FileDownloader(context.Api);
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, ["download", source.Hosts, source.Path]);
        return new(source.Ticket!, fingerprint, () => AsProgramAsync(async () => (await downloader.PrepareAsync(source, localPath)).Request))
        {
            Effect = CallEffect.Download,
            FinishAsync = FetchAsync,
        };

        // As with scp, a new file gets the permissions of its source. If they are unknown, it stays private.
        Task FetchAsync(long run)
        {
            downloader.NewFileMode = downloader.RemoteMode | UnixFileMode.UserWrite;
            return downloader.FetchAsync(run, localPath);
        }
    }

    private static async Task<CommandOfHandRequest> AsProgramAsync(Func<Task<CommandOfHandRequest>> prepare)
    {
        try
        {
            return await prepare();
        }
        catch (CliFailureException error) when (error.Code == ApiError.NoSuchFile || error.Code == "permission_denied")
        {
            var advice = $"For another user's file, use `{CliExecutable.Name} cp --become USER`.";
            throw new ProgramFailureException(error.Message.Replace("Add --become USER.", advice, StringComparison.Ordinal));
        }
    }
}
