using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook lock</c>, which pins the content of a playbook's roles and collections.</summary>
internal static class RunbookLockCommand
{
    internal static Command Create(CliContext context)
    {
        var files = RunbookCommands.CreateFilesArgument();
        var command = new Command("lock", "Download the Ansible roles and collections that a runbook needs, and write their digests to requirements.lock")
        {
            files,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(async (parsed, _) =>
        {
            var installer = new RunbookRequirementsInstaller(context, new CliOutputPrinter(context, isJson: false));
            foreach (var path in parsed.GetValue(files)!)
                await installer.WriteLockFilesAsync(RunbookFile.Read(context, path), context.CancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }
}
