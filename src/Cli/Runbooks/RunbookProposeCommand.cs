using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook propose</c>, with which an operator submits a runbook for review.</summary>
internal static class RunbookProposeCommand
{
    internal static Command Create(CliContext context)
    {
        var path = new Argument<string>("FILE") { Description = "Runbook file (YAML, JSON or Markdown)" };
        var reason = new Option<string>("--reason", "-r") { Description = "Why the runbook is needed", HelpName = "TEXT", Required = true };
        var command = new Command("propose", "Submit a runbook for an admin to review and save") { path, reason };
        if (!ManagedCliLauncher.IsManagedProcess) return command.WithApiOptions(context).DelegateToManagedCli();
        return command.WithApiHandler(context, "operator", async call =>
        {
            var file = RunbookFile.Read(context, call.GetValue(path));
            await ValidateAsync(call, file);
            var request = new ProposalRequest
            {
                RunbookId = file.GetId() ?? throw new CliFailureException($"{file.Path} has no top-level runbook_id.", ExitCodes.Usage),
                Source = Encoding.UTF8.GetString(file.Bytes),
                Reason = call.GetValue(reason)!,
            };
            var proposal = await call.Client.RunbookProposals.PostAsync(request, call.CancellationToken);
            return call.Printer.PrintResponse(
                proposal,
                $"{proposal.RunbookId} is waiting for review. An admin saves it with: {context.CommandName} runbook proposal accept {proposal.ProposalId}");
        });
    }

    private static async Task ValidateAsync(ApiCommandContext call, RunbookFile file)
    {
        if (file.GetFolderPaths() is [var folder, ..])
            throw new CliFailureException($"a proposal cannot include the folder {folder}. Ask an admin to apply {file.Path}.", ExitCodes.Usage);

        var validation = await file.ValidateAsync(call.Client, call.CancellationToken);
        var problems = validation.Problems.Select(problem => $"{file.Path}:{problem.Line}:{problem.Column}: {problem.Message}").ToList();
        if (problems.Count > 0)
            throw new CliFailureException(string.Join("\n  ", problems.Prepend("the runbook is not valid, so nothing was proposed")));
    }
}
