using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Completion;

/// <summary>Warns before an approval is spent on a command that the host will probably deny. Polkit can allow it, so it is not refused.</summary>
internal static class MissingSudoAdvisor
{
    private const int MaxExaminedSteps = 20;

    public static IEnumerable<string> ListWarnings(SessionPlan plan) =>
        plan.ListCommands().Where(MentionsSystemctl).Take(MaxExaminedSteps).Any(LacksRoot)
            ? ["systemctl usually needs root to change a service. Add sudo, or run the step as root."]
            : [];

    private static bool MentionsSystemctl(PlannedStep step) =>
        !step.AllHosts.IsEmpty && step.Command.Argv.Any(word => word.Contains("systemctl", StringComparison.Ordinal));

    private static bool LacksRoot(PlannedStep step) =>
        !StepEffectAnalyzer.ListMainUsers(step).Contains("root")
        && CommandAnalyzer.Analyze(step.Command, isOnHosts: true).Commands.Any(ChangesSystemUnit);

    private static bool ChangesSystemUnit(AnalyzedCommand command) =>
        command is { Program: "systemctl", AppearsReadOnly: false } && command.Arguments.All(word => word.Text != "--user");
}
