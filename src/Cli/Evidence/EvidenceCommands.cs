using Cavra.Actors.Cli.Terminal;
using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence</c>, which downloads and verifies signed audit evidence.</summary>
internal static class EvidenceCommands
{
    internal static Command Create(CliContext context) => new("evidence", "Download and verify signed audit evidence")
    {
        Get(context),
        EvidenceArchive.Create(context),
        EvidenceVerify.Create(context),
        EvidenceControl.Create(context),
    };

    private static Command Get(CliContext context)
    {
        var id = RunCommands.Id();
        var output = new Option<FileInfo>("--output", "-o")
        {
            Description = "Output file, which must not exist",
            Required = true,
            HelpName = "FILE",
        };
        var command = new Command("get", "Download the signed evidence for a run") { id, output };
        return command.Saving(context, "auditor", async call =>
        {
            var path = await NewFile.Save(call, call.Value(output)!.ToString(), RunCommands.Path(call.Value(id), "/evidence"));
            await context.Out.WriteLineAsync($"{path}\nverify it with: {ThisCommand.Name} evidence verify {path}");
            return ExitCodes.Ok;
        });
    }
}
