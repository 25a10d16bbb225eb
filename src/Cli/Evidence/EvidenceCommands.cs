using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence</c>, which downloads and verifies signed audit evidence.</summary>
internal static class EvidenceCommands
{
    internal static Command Create(CliContext context) => new("evidence", "Download and verify signed audit evidence")
    {
        CreateGetCommand(context),
        EvidenceArchiveCommand.Create(context),
        CreateKeyCommand(context),
        EvidenceVerifyCommand.Create(context),
        EvidenceControlCommand.Create(context),
        AuditLogExportCommand.Create(context),
        AuditTokenCommand.Create(context),
    };

    private static Command CreateKeyCommand(CliContext context) =>
        new Command("key", "Print the public keys that verify evidence, in PEM format\nThe first is the current signing key.")
            .WithRawApiHandler(context, "auditor", async call =>
            {
                foreach (var key in (await call.Client.Keys.GetAsync(call.CancellationToken)).Keys)
                    await context.Out.WriteLineAsync(TerminalTextEscaper.EscapeMultiline(key.Pem.Trim()));
                return ExitCodes.Ok;
            });

    private static Command CreateGetCommand(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var output = new Option<FileInfo>("--output", "-o")
        {
            Description = "File to create. It must not already exist.",
            Required = true,
            HelpName = "FILE",
        };
        var command = new Command("get", "Download the signed evidence for a run") { id, output };
        return command.WithRawApiHandler(context, "auditor", async call =>
        {
            var path = await EvidenceDownloader.SaveToNewFileAsync(
                call, call.GetValue(output)!.ToString(), call.Client.Executions[call.GetValue(id)].Evidence.Path);
            await context.Out.WriteLineAsync($"{path}\nverify it with: {CliExecutable.Name} evidence verify {ShellQuoting.Quote(path)}");
            return ExitCodes.Ok;
        });
    }
}
