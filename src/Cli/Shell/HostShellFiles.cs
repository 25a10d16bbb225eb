using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Commands;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Edits and copies the files of a shell's hosts.</summary>
internal sealed class HostShellFiles(HostShell shell, IReadOnlyList<string> hosts)
{
    internal static bool StartsWithEditor(string line)
    {
        var command = TypedLine.SplitFirst(line).First;
        return FindPathWord(command) is not null || TerminalProgramAdvisor.FindEdit(command, null, "/") is not null;
    }

    /// <summary>Opens the file and queues its edit. Returns false if the command is not an editor.</summary>
    internal async Task<bool> TryEditAsync(ApiCommandContext call, string command, ChangeQueue queue)
    {
        var path = FindPathWord(command);
        if (path is { IsLiteral: false } && command[path.Start] != '~')
            command = command[..path.Start] + await shell.Lookups.ExpandPathAsync(call, command[path.Start..], queue);
        var directory = FindPathWord(command) is { Text: [not ('/' or '~'), ..] } ? shell.GetKnownDirectory(queue) : null;
        if (TerminalProgramAdvisor.FindEdit(command, shell.Current.User, directory ?? queue.GetDirectory(shell.Current)) is not { } file)
            return false;
        await EditAsync(call, file, queue);
        return true;
    }

    /// <summary>Implements <c>:put</c> and <c>:get</c>.</summary>
    internal async Task<int> CopyAsync(ApiCommandContext call, string arguments, bool isUpload, ChangeQueue queue)
    {
        var words = new TypedLine("cp " + arguments.Replace("~/", "'~'/", StringComparison.Ordinal)).Calls is [var copy]
            && copy.Words.All(word => word.IsLiteral) ? copy.Arguments : [];
        var (user, paths) = words switch
        {
            ["--become", var name, .. var rest] => (name, rest),
            [.. var rest, "--become", var name] => (name, rest),
            _ => (shell.Current.User, words),
        };
        if (paths is not ([_] or [_, _]))
            throw new CliFailureException("name one file and its destination, without wildcards: [--become USER] FROM [TO]", ExitCodes.Usage);
        var destination = paths.ElementAtOrDefault(1) ?? ".";
        if (!isUpload)
            return await new FileDownloader(call).DownloadAsync(ToRemoteFile(paths[0], user, queue), ToLocalPath(call, destination));
        queue.ThrowIfFull();
        var uploader = new FileUploader(call, ToRemoteFile(destination, user, queue)) { IsQueued = queue.Items.Count > 0 };
        var upload = await uploader.PrepareAsync(ToLocalPath(call, paths[0]));
        await queue.AddAsync(call, new(upload.Description, upload.Item) { Upload = upload, Shell = shell.Current });
        return ExitCodes.Ok;
    }

    /// <summary>Returns the last word if it names the file of an editor.</summary>
    private static TypedWord? FindPathWord(string command) =>
        new TypedLine(command).Calls is [{ Words: [_, .., var path] }] && path.End == command.Length
        && TerminalProgramAdvisor.FindEdit(command[..path.Start] + "/file", null, null) is { Path: "/file" }
            ? path
            : null;

    private static string ToLocalPath(ApiCommandContext call, string path) =>
        path is ['~', '/', ..] ? call.Context.GetVariable("HOME") + path[1..] : path;

    private RemoteFile ToRemoteFile(string path, string? user, ChangeQueue queue) =>
        new(shell.Settings.Target, path is ['/' or '~', ..] ? path : $"{shell.GetKnownDirectory(queue) ?? "."}/{path}")
        {
            Become = user,
            Ticket = shell.Settings.Ticket,
            Environment = shell.Settings.Environment,
            Reason = shell.Settings.Reason,
        };

    private async Task EditAsync(ApiCommandContext call, EditTarget file, ChangeQueue queue)
    {
        if (hosts is not [var host])
            throw new CliFailureException($"an editor opens the file of one host, but {shell.Settings.Target} has {hosts.Count}. Use sed -i or :put.");
        var earlier = queue.Items.TakeWhile(item => item.Edit?.Path != file.Path);
        var operations = earlier.SelectMany(item =>
            HostCommandAnalyzer.AnalyzeTyped(item.Request.Command ?? "", queue.GetDirectory(item.Shell!, item), item.Request.Become).Operations);
        if (operations.Any(operation => operation.Target == file.Path))
            throw new CliFailureException($"a queued command changes {file.Path}, so you would edit an outdated file. Use :submit or :drop first.");
        var editor = new FileEditor(shell.Settings.Ticket, shell.Settings.Environment) { Reason = shell.Settings.Reason };
        var edit = await editor.EditAsync(call, host, file, queue.Items.Select(item => item.Edit).OfType<PendingEdit>());
        var queued = queue.Items.FirstOrDefault(item => item.Edit == edit);
        if (!edit.HasChanges)
        {
            call.Printer.PrintStatus($"{edit.Path} is unchanged");
            if (queued is not null) queue.Remove(queued);
        }
        else if (queued is null)
        {
            await queue.AddAsync(call, new(edit.Label, edit.ToRequest()) { Edit = edit, Shell = shell.Current });
        }
        else
        {
            queued.Request = edit.ToRequest();
            queue.Print(call, queued, "queued ");
        }
    }
}
