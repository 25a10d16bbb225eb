using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Privacy;

/// <summary>Lets the hosts say whether a read would print credentials, as through a link or a wildcard, before a grant approves it.</summary>
internal static class ReadSearchPlanner
{
    private const int MaxSearches = 64;
    private const int MaxNamedFiles = 512;

    public static void AddInspections(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var offersGrants = request.Policy.GetApprovalSettings(request.Profile).ShouldOfferReadGrants;
        if (!offersGrants || request.Runbook.RunbookId != AdHocCommand.RunbookId)
            return;
        if (!steps.TrueForAll(entry => entry.Planned.IsProvenReadOnly))
            return;
        for (var index = 0; index < steps.Count; index++)
        {
            var step = steps[index].Planned;
            if (step is { Hosts.IsDefaultOrEmpty: false, Decision.Verdict: Verdict.RequireApproval } && Find(request, step) is [_, ..] searches)
                steps[index] = (AddInspection(request, step, searches), steps[index].Step);
            else if (PodRead.FromPlan(step, request.Profile, request.Policy) is { } read)
                steps[index] = (step with { Inspection = read.ToInspection() }, steps[index].Step);
        }
    }

    /// <summary>Returns whether the read names no credentials, and its inspection covers everything else that it reads.</summary>
    public static bool IsSafeOrInspected(CompileRequest request, PlannedStep step) =>
        Find(request, step) is { } searches && (searches.Count == 0 || step.Inspection is not null);

    /// <summary>Returns null if the read must ask whatever the host has.</summary>
    private static List<FileSearch>? Find(CompileRequest request, PlannedStep step)
    {
        List<FileSearch> searches = [];
        foreach (var variant in ReadGrantPlanner.ListVariants(step))
        {
            var question = PolicyQuestion.ForStep(variant, request.Profile);
            var facts = question.AnalyzeCommand(request.Policy);
            if (CredentialReadFinder.FindRead(question, facts, request.Policy, searches) is not null)
                return null;
            if (searches.Exists(search => !search.IsNamedFile) && facts.Commands.Any(HasUncertainPaths))
                return null;
        }

        searches = [.. searches.DistinctBy(InspectionScript.FormatSearch)];
        var namedCount = searches.Count(search => search.IsNamedFile);
        return namedCount <= MaxNamedFiles && searches.Count - namedCount <= MaxSearches ? searches : null;
    }

    // A container has its own files. The resolver knows neither other users' homes, nor the parent of a link, nor ranges in braces.
    private static bool HasUncertainPaths(AnalyzedCommand command) => command.Origin != CommandOrigin.StepShell && command.Arguments.Any(word =>
        word.Text is ['~', not '/', ..]
        || word.Text.Split('/').Contains("..")
        || (word.Dynamic && word.Text.Contains("..", StringComparison.Ordinal))
        || (word.Text == "exec" && !FileOperandCatalog.IsPrinter(command.Program)));

    private static PlannedStep AddInspection(CompileRequest request, PlannedStep step, List<FileSearch> searches)
    {
        var accounts = new ReadGrantPlanner(request).ListAccounts(step).OfType<string>().ToImmutableArray();
        var inspection = new UnnumberedPreview
        {
            Command = new() { Argv = ["ls"] },
            Accounts = accounts,
            Searches = [.. searches],
            CredentialFiles = request.Policy.CredentialFiles,
        };
        return (accounts.IsEmpty ? step : SudoPasswordPlanner.AddPassword(step, request)) with { Inspection = inspection };
    }
}
