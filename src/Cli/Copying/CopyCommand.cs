using System.CommandLine;
using System.Runtime.InteropServices;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Implements <c>cavra cp</c>.</summary>
internal sealed class CopyCommand
{
    private readonly Argument<string[]> _paths = new("PATH")
    {
        Description = "Sources and then the destination. As with scp, a path on a host is HOST:PATH.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = "Ticket whose investigation records the copy (default: as for `cavra do`)",
        HelpName = "ID",
    };

    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption("that of the investigation or hosts");
    private readonly Option<string?> _become = new("--become") { Description = "User who reads or writes the file on the host", HelpName = "USER" };
    private readonly Option<string?> _reason = new("--reason") { Description = "Reason to show to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _noRollback = new("--no-rollback") { Description = "Reason to upload without undo", HelpName = "TEXT" };
    private readonly Option<bool> _noDiff = new("--no-diff") { Description = "Do not show the content of an upload to anyone" };
    private readonly RunIdOption _run = new("--run") { Description = "Save the file of your completed download to PATH", HelpName = "ID" };

    internal static Command Create(CliContext context)
    {
        var instance = new CopyCommand();
        var command = new Command(
            "cp",
            "Copy files to or from a host\n"
                + "Each file can have up to 1 GiB. An upload is a change with undo. A download is not masked, so it always needs approval.")
        {
            instance._paths, instance._ticket, instance._environment, instance._become, instance._reason, instance._noRollback, instance._noDiff,
            instance._run,
        };
        return command.WithApiHandler(context, "operator", instance.ExecuteAsync);
    }

    private static CliFailureException CreateUsageError(string message) => new(message, ExitCodes.Usage);

    private Task<int> ExecuteAsync(ApiCommandContext call)
    {
        var paths = call.GetValue(_paths);
        if (Array.Find(paths, path => path is "" or ['-', ..]) is { } unknown)
            throw CreateUsageError($"'{unknown}' is neither an option of cp nor a path. To copy a directory, pack it with tar.");
        var remotes = Array.ConvertAll(paths, path => ParseRemote(call, path));
        return (call.GetValue(_run), remotes) switch
        {
            ({ } run, [null]) => new FileDownloader(call).FetchAsync(run, paths[0]),
            (null, [{ } source, null]) => new FileDownloader(call).DownloadAsync(source, paths[1]),
            (null, [null, .. var rest, { } target]) when Array.TrueForAll(rest, other => other is null) => UploadAsync(call, paths[..^1], target),
            _ => throw CreateUsageError("use one of: cp FILE... HOST:PATH, cp HOST:FILE PATH, or cp --run ID PATH."),
        };
    }

    private Task<int> UploadAsync(ApiCommandContext call, string[] sources, RemoteFile target)
    {
        if (sources.Length > AdHocCommand.MaxCommandsPerSession)
            throw CreateUsageError($"one upload can have at most {AdHocCommand.MaxCommandsPerSession} files. Pack them with tar.");
        // Several files need a directory.
        if (sources.Length > 1 && target.Path.Length > 0)
            target = target with { Path = target.Path + "/" };
        var uploader = new FileUploader(call, target) { NoRollback = call.GetValue(_noRollback), ShouldShowDiff = !call.GetValue(_noDiff) };
        return uploader.UploadAsync(sources);
    }

    private RemoteFile? ParseRemote(ApiCommandContext call, string operand)
    {
        if (RemoteFile.Parse(operand, hasDriveLetters: call.Context.Platform == OSPlatform.Windows) is not { } remote)
            return null;
        return remote with
        {
            Become = call.GetValue(_become),
            Ticket = call.GetValue(_ticket) ?? call.Context.GetVariable(InvestigationResolver.TicketVariableName),
            Environment = call.GetValue(_environment),
            Reason = call.GetValue(_reason),
        };
    }
}
