using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds.Terraform;

/// <summary>Conventions that the planner and the connector share for steps that run a module.</summary>
public static class TerraformSteps
{
    public const string ConnectorName = "terraform";

    /// <summary>The sandbox's path of the directory in memory that holds variables and plans.</summary>
    public const string MemoryDirectory = "/run/cavra/memory";

    /// <summary>The first entry of a drop-in's archive, which lists the values to mask, one per line.</summary>
    public const string SecretsEntry = "sealed/secrets";

    public const int MaxSecretsBytes = 1 << 20;

    /// <summary>The output that decides which later step runs.</summary>
    internal const string ResultOutput = "result";

    private const string DirectoryPrefix = "/work/terraform-";
    private const string PlanFile = "/plan";

    /// <summary>With its grace period, a step still fits into the hour of an AWS role's session.</summary>
    internal static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(45);

    internal static readonly TimeSpan DefaultGrace = TimeSpan.FromMinutes(10);

    public static bool RunsModule(PlannedStep step) => StepConnectorRegistry.FindForStep(step) is { RunsModule: true };

    /// <summary>Returns whether the step applies the plan of an earlier step, and so runs only for one kind of plan.</summary>
    public static bool AppliesPlan(PlannedStep step) => RunsModule(step) && step.Preview is not null;

    internal static string FormatPlanPath(int slot) => FormattableString.Invariant($"{DirectoryPrefix}{slot}{PlanFile}");

    /// <summary>Returns the directory that the steps of one apply share, or null if the command stands alone.</summary>
    internal static string? FindSharedDirectory(TerraformCommand command)
    {
        var plan = command.Verb is "apply" or "show" ? command.Operands.FirstOrDefault() : command.Find("-out");
        if (plan is null || !plan.StartsWith(DirectoryPrefix, StringComparison.Ordinal))
            return null;
        return plan.EndsWith(PlanFile, StringComparison.Ordinal) ? plan[..^PlanFile.Length] : null;
    }

    /// <summary>Returns whether a script does nothing on its cloud but initialize a module and plan it.</summary>
    internal static bool OnlyPlans(CommandAnalysisResult facts, string[] programs, IReadOnlySet<string> builtins)
    {
        var calls = facts.Commands.Where(command => programs.Contains(command.Program))
            .Select(command => TerraformCommand.Parse([command.Program, .. command.Arguments.Select(word => word.Text)])).ToList();
        var others = facts.Commands.Where(command => !programs.Contains(command.Program));
        return facts.Opaque.Count == 0 && calls.Exists(call => call?.Verb == "plan") && calls.TrueForAll(NeedsNoWrites) && others.All(IsLocal);

        bool IsLocal(AnalyzedCommand command) => command is { AppearsReadOnly: true } or { Origin: CommandOrigin.StepShell }
            || command.Program is "(write)" or "tee" or "timeout" or "env" || builtins.Contains(command.Path);
    }

    private static bool NeedsNoWrites(TerraformCommand? call) => call switch
    {
        null => false,
        { Verb: "init" } => !call.IsSet("-migrate-state") && !call.IsSet("-force-copy"),
        _ => call.IsRead || call.Verb is "fmt" or "get" or "validate" or "version" or "workspace show",
    };
}
