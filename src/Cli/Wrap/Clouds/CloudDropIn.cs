using Cavra.Actors.Cli.Clouds;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Files;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Clouds;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Clouds;

/// <summary>Translates a call of a cloud's program.</summary>
internal static class CloudDropIn
{
    // These build on what the destination has, and the worker has only placeholders for that.
    private static readonly string[] ResumingOptions = ["--continue", "--refresh-times", "--backup-dir", "--suffix", "bisync"];

    internal static async Task<WrappedCall> TranslateAsync(CallContext context, string program, string[] words)
    {
        var inventory = await context.Api.Client.Clouds.ListAsync(context.Api.CancellationToken).ToListAsync(context.Api.CancellationToken);
        var arguments = new CloudArguments(words);
        var cloud = new CloudSelector(context, program, arguments).Select(inventory);
        CloudPrograms.Check(program, arguments.Words, cloud.Name);
        var named = new CloudCallFiles(program, arguments.Words, path => Path.Exists(Path.Combine(context.Console.CurrentDirectory, path)));
        CheckDestination(named, arguments.Words);
        var files = SelectFiles(context, program, named, arguments.Words);

        var command = ShellQuoting.FormatCommand(CloudSettings.CreateCommand(context.Console, cloud, program, arguments));
        var request = new CommandOfHandRequest { Command = command, Target = CloudCommands.ToTarget(cloud.Name) };
        var (input, lateInput) = named.ReadsInput ? await context.OpenInputAsync(command, use: InputUse.Certain) : (PipedData.Empty, null);
        string[] identity = [cloud.Name, context.Console.CurrentDirectory, command];
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, identity, await files.HashAsync());
        var folder = new CallFolderUploader(context, files);
        var call = new WrappedCall(context.SelectTicket(cloud.Environment), fingerprint, PrepareAsync)
        {
            LateInput = lateInput,
            FinishAsync = named.Paths.Count == 0 ? null : FinishAsync,
            TranslateOutput = files.Paths.RestoreInOutput,
        };

        // The output of a command with a folder cannot be a download.
        var streams = named.Paths.Count == 0 ? context : context with { Console = context.Console with { OpenOutput = null } };
        return await call.WithStreamsAsync(streams, request, input);

        async Task<CommandOfHandRequest> PrepareAsync()
        {
            if (named.Paths.Count > 0)
                await folder.AddToAsync(request);
            return request;
        }

        async Task FinishAsync(long run)
        {
            if (files.ExpectsChanges)
                await new CreatedFileSaver(context, files).SaveAsync(run);
            await folder.ReleaseAsync();
        }
    }

    private static void CheckDestination(CloudCallFiles named, List<string> words)
    {
        if (!named.WritesOutput && !named.Paths.Any(path => path.IsDestination))
            return;
        if (named.Moves)
            throw new CliFailureException("a move to this machine could lose the only copy, so nothing was sent. Copy first, and then remove the source.");
        if (named.MayPrune)
            throw new CliFailureException("Cavra runs no sync that deletes local files, so nothing was sent. Copy into an empty directory instead.");
        if (words.Find(word => ResumingOptions.Contains(word.Split('=')[0])) is { } option)
            throw new CliFailureException($"{option} needs the content of the local files, so nothing was sent. Leave it out.");
    }

    /// <summary>Also replaces the paths that the worker has elsewhere.</summary>
    private static CallFiles SelectFiles(CallContext context, string program, CloudCallFiles named, List<string> words)
    {
        var isAwsTransfer = program == "aws" && named.IsTransfer;
        var files = new CallFiles(context, string.Join(' ', words))
        {
            RemovesSources = named.Moves,
            Skips = isAwsTransfer && named.Paths.Count > 0 ? new AwsFileFilter(words).Skips : null,
        };
        foreach (var path in named.Paths.OrderBy(path => path.IsDestination))
        {
            // In `--delimiter .`, the dot is no directory.
            var takesDirectory = program != "aws" || isAwsTransfer || words.Contains("--source");
            var word = words[path.Index];
            var local = word.EndsWith("://" + path.Path, StringComparison.Ordinal) ? ExpandHome(context.Console, path.Path) : path.Path;
            if (path.IsDestination)
                files.AddDestination(local, named.CreatedNames, isDirectoryAllowed: takesDirectory);
            else
                files.AddSource(local, takesDirectory, missingExitCode: FindMissingExitCode(program, isAwsTransfer));
            words[path.Index] = word[..^path.Path.Length] + files.Paths.ToArgument(local);
        }

        return files;
    }

    private static int FindMissingExitCode(string program, bool isAwsTransfer) => (program, isAwsTransfer) switch
    {
        (_, true) => 255,
        ("aws", _) => 252,
        _ => ExitCodes.Failed,
    };

    private static string ExpandHome(CliContext console, string path) =>
        path.StartsWith("~/", StringComparison.Ordinal) && console.GetVariable("HOME") is { } home ? home + path[1..] : path;
}
