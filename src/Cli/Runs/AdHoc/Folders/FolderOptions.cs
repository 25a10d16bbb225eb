using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runbooks;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;
using InputFile = Cavra.Actors.Sessions.InputFile;

namespace Cavra.Actors.Cli.Runs.AdHoc.Folders;

/// <summary>The options with which <c>cavra do</c> sends a directory for its command to run in.</summary>
internal sealed class FolderOptions
{
    internal const string OptionName = "--folder";

    private const int MaxShownPaths = 20;

    private readonly Option<string?> _folder = new(OptionName)
    {
        Description = "Send this directory, and run the command in a copy of it. The approval covers exactly these files.",
        HelpName = "DIR",
    };

    private readonly Option<string[]> _include = new("--include")
    {
        Description = "Send this ignored file or credential file of the folder. * matches any text (repeatable).",
        HelpName = "PATH",
    };

    private readonly Option<string[]> _exclude = new("--exclude")
    {
        Description = "Leave this file or directory of the folder out. * matches any text (repeatable).",
        HelpName = "PATH",
    };

    internal void AddTo(Command command, Argument<string[]> words)
    {
        foreach (var option in (Option[])[_folder, _include, _exclude])
            command.Add(option);
        command.Validators.Add(result =>
        {
            var hasFolder = result.GetResult(_folder) is not null;
            if (!hasFolder && (result.GetResult(_include) ?? result.GetResult(_exclude)) is not null)
                result.AddError("--include and --exclude need --folder.");
            if (hasFolder && result.GetValue(words) is null or [])
                result.AddError("--folder needs a command after --.");
        });
    }

    /// <summary>Uploads the directory, and returns the request's field. Returns null without the option.</summary>
    internal async Task<CommandOfHandRequestFolder?> UploadAsync(ApiCommandContext call, string? command)
    {
        if (call.GetValue(_folder) is not { } path)
            return null;
        try
        {
            return await UploadAsync(call, command!, Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, call.Context.CurrentDirectory)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"folder {path}: {error.Message}", ExitCodes.Usage);
        }
    }

    private static void RefuseIfUndecided(FolderSelection selection)
    {
        if (selection.UnmatchedExcludes.FirstOrDefault() is { } unmatched)
            throw new IOException($"--exclude {unmatched} matches nothing. Name a path relative to the folder.");
        if (selection.Undecided is not [_, ..] undecided)
            return;

        var lines = Shorten([.. undecided.Select(file => $"{file.Path} ({file.Reason})")], MaxShownPaths).Select(line => $"\n  {line}");
        var example = ShellQuoting.Quote(undecided[0].Path);
        throw new IOException($"nothing was sent. Decide about these files first:{string.Concat(lines)}\n"
            + $"To send one, add --include {example}. To leave it out, add --exclude {example}. The command then finds it missing.");
    }

    internal static string[] Shorten(IReadOnlyCollection<string> paths, int maxCount) =>
        paths.Count <= maxCount ? [.. paths] : [.. paths.Take(maxCount - 1), $"and {paths.Count - maxCount + 1} more"];

    private async Task<CommandOfHandRequestFolder> UploadAsync(ApiCommandContext call, string command, string root)
    {
        if (!Directory.Exists(root))
            throw new DirectoryNotFoundException("there is no such directory.");
        var git = await GitCheckoutState.ReadAsync(root, call.CancellationToken);
        var selection = new FolderSelection(root, command, git, call.GetValue(_include) ?? [], call.GetValue(_exclude) ?? []);
        selection.Scan();
        RefuseIfUndecided(selection);

        using var archive = FolderArchive.Create(root, Path.GetTempPath(), InputFile.MaxFolderBytes, InputFile.MaxBytes, omitted: selection.Omitted);
        await RunbookFolderUploader.UploadArchiveAsync(call.Client, archive, call.CancellationToken);
        if (selection.Omitted.Count > 0)
            call.Printer.PrintStatus($"not sent: {string.Join(", ", Shorten(selection.Omitted, MaxShownPaths))}");
        var uncommitted = git.Commit is null ? [] : git.Uncommitted.Concat(selection.IncludedIgnored).Except(selection.Omitted).ToList();
        return new()
        {
            Name = Path.GetFileName(root) is { Length: > 0 } name ? name : "folder",
            Sha256 = archive.Sha256,
            Commit = git.Commit,
            Uncommitted = Shorten(uncommitted, CommandFolder.MaxListedPaths),
            Omitted = Shorten(selection.Omitted, CommandFolder.MaxListedPaths),
        };
    }
}
