using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Privacy;

/// <summary>Gives each step on hosts the policy's credential files, and each read the searches that its hosts check before it starts.</summary>
internal static class CredentialProtectionPlanner
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var patterns = request.Policy.OwnCredentialFiles;
        for (var index = 0; index < steps.Count; index++)
        {
            var (step, source) = steps[index];
            if (step.AllHosts.IsEmpty || step.Omitted is not null)
                continue;
            var searches = NeedsCheck(request, step) ? ListSearches(request, step) : [];
            if (!patterns.IsEmpty || !searches.IsEmpty)
                steps[index] = (step with { CredentialProtection = new(patterns, searches) }, source);
        }
    }

    /// <summary>A privileged read is private, and asks unless a grant's inspection has cleared its files.</summary>
    private static bool NeedsCheck(CompileRequest request, PlannedStep step) =>
        step is { IsProvenReadOnly: true, IsDryRun: false, Action: StepAction.Run, Become: null, Inspection: null }
        && request.Policy.AsksForCredentialFiles(request.Profile)
        && !RootLoginRule.AppliesTo(step, request.Profile, request.Policy);

    private static ImmutableArray<PrintedSearch> ListSearches(CompileRequest request, PlannedStep step)
    {
        List<PrintedSearch> searches = [];
        foreach (var variant in ReadGrantPlanner.ListVariants(step))
        {
            var question = PolicyQuestion.ForStep(variant, request.Profile);
            var facts = question.AnalyzeCommand(request.Policy);
            if (!facts.Commands.Any(command => FileOperandCatalog.IsPrinter(command.Program)))
                continue;
            // Such a read asks for approval already.
            var switchesUser = facts.Commands.Any(command => command.BecomeUser is not null);
            if (switchesUser || CredentialReadFinder.FindRead(question, facts, request.Policy) is not null)
                continue;
            searches.AddRange(PrintedSearchFinder.Find(question, facts, request.Policy).Searches);
        }

        return [.. searches.DistinctBy(SearchCheckScript.Format, StringComparer.Ordinal)];
    }
}
