using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The input to policy evaluation: one command in one profile.</summary>
public sealed record PolicyQuestion
{
    public required EnvironmentProfile Profile { get; init; }

    /// <summary>The command to run, with inputs substituted.</summary>
    public required StepCommand Command { get; init; }

    /// <summary>Whether the command runs on inventory hosts. sudo and doas switch users there, but have no effect on the worker.</summary>
    public bool IsOnHosts { get; init; }

    /// <summary>The user that the step switches to on its hosts, or null for the login user.</summary>
    public string? BecomeUser { get; init; }

    /// <summary>The programs, such as sudo or doas, that the hosts use to switch users.</summary>
    public ImmutableArray<string> BecomePrograms { get; init; } = ["sudo"];

    public BlastRadius BlastRadius { get; init; }

    /// <summary>Whether the author marked the step as destructive.</summary>
    public bool Destructive { get; init; }

    /// <summary>Whether the step is irreversible in a profile that requires rollbacks.</summary>
    public bool LacksMandatoryRollback { get; init; }

    /// <summary>Whether the step lacks its rollback only on a host that cannot save its files.</summary>
    public bool IsUndoOptional { get; init; }

    /// <summary>Whether the step has no rollback, but saves its changes for a requested undo.</summary>
    internal bool OffersUndo { get; init; }

    /// <summary>Whether the login user of any host is root.</summary>
    public bool HasRootLogin { get; init; }

    /// <summary>The command that rolls the step back. Null if there is none, or if the rollback is automatic or manual.</summary>
    internal StepCommand? RollbackCommand { get; init; }

    /// <summary>A script with the same effect as the command. Rules also match it, but the allow list ignores it.</summary>
    internal StepCommand? EquivalentScript { get; init; }

    /// <summary>The requested egress destinations, as <c>host:port</c>.</summary>
    public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>The targets that the step declares.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];

    /// <summary>The directory in which the command starts, or null for the default.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>The transfer that the command stands for, or null.</summary>
    internal FileCopy? Copy { get; init; }

    /// <summary>The step's Kubernetes cluster, or null.</summary>
    public PlannedKubeCluster? Cluster { get; init; }

    /// <summary>The database that receives the command's SQL, or null.</summary>
    public PlannedDatabase? Database { get; init; }

    /// <summary>The step's target in the input of an external engine. Null for hosts, which <see cref="Targets"/> names.</summary>
    public TargetFacts? Target { get; init; }

    /// <summary>The rules that the step's kind of target adds, or null.</summary>
    internal ITargetCommandRules? TargetRules { get; init; }

    /// <inheritdoc cref="PlannedStep.Login"/>
    internal string? Login { get; init; }

    /// <summary>The digest of the step's folder, or null if it has none.</summary>
    internal string? FolderDigest { get; init; }

    internal bool HasFolder => FolderDigest is not null;

    /// <inheritdoc cref="StepConnector.RunsModule"/>
    internal bool RunsModule { get; init; }

    /// <summary>The values of a script's <c>$1</c>, <c>$2</c> and so on, or null if they are unknown.</summary>
    internal string[]? Parameters { get; init; }

    /// <inheritdoc cref="Runbooks.CommandFolder.Scripts"/>
    internal ImmutableArray<NamedValue> FolderScripts { get; init; } = [];

    /// <summary>Whether the worker restricts the step to reading.</summary>
    public bool EnforcesReadOnly { get; init; }

    /// <summary>Whether the command runs as an automatic preview, in which no program can change anything.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Returns whether the command is a Kubernetes client that cannot change anything, because the worker's proxy prevents it.</summary>
    internal bool IsEnforcedRead(AnalyzedCommand command) =>
        (IsDryRun || (EnforcesReadOnly && Credentials.UsesKubeProxy)) && command.Program is "kubectl" or "oc" or "helm";

    /// <summary>The active policy, from which an external engine learns the declared tools. The built-in evaluator ignores this.</summary>
    public PolicyData? ToolDeclarations { get; init; }

    internal DeclaredCredentials Credentials { get; init; } = DeclaredCredentials.None;

    /// <summary>Finds every program that the command may start.</summary>
    /// <param name="data">The policy whose declared tools count as read-only, or null to use only built-in knowledge.</param>
    internal CommandAnalysisResult AnalyzeCommand(PolicyData? data = null)
    {
        var tools = data?.Tools ?? [];
        var facts = CommandAnalyzer.Analyze(
            Command, IsOnHosts, BecomeUser, BecomePrograms, tools, Credentials.UsesKubeProxy, WorkingDirectory, Parameters);
        return SourceAndSocatRule.RemoveNamedSources(facts, this, data);
    }

    /// <summary>Creates the policy question for a planned step. The worker evaluates it again before running the step.</summary>
    public static PolicyQuestion ForStep(PlannedStep step, EnvironmentProfile profile) => new()
    {
        Profile = profile,
        // An undo starts no program of the user's. Rules about accounts and targets, and all requirements, still apply.
        Command = step.Undo is not null
            ? new() { Argv = ["true"] }
            : StepConnectorRegistry.GetForStep(step).ToPolicyCommand(step, StepShellState.GetCommandWithState(step, isRollback: false)),
        IsOnHosts = StepConnectorRegistry.GetForStep(step).RequiresHosts,
        BecomeUser = StepConnectorRegistry.GetForStep(step).GetEffectiveUser(step.Become),
        BecomePrograms = GetBecomePrograms(step),
        Credentials = DeclaredCredentials.ForStep(step, StepConnectorRegistry.GetForStep(step).RequiresHosts),
        EquivalentScript = FileEditEffects.GetEquivalentScript(step.Command),
        BlastRadius = step.BlastRadius,
        Destructive = step.Destructive,
        Copy = step.Copy,
        IsUndoOptional = step.HostChange is { IsUndoOptional: true },
        OffersUndo = step.OfferedUndo is not null,
        HasRootLogin = RootLoginRule.HasRootLogin(step),
        LacksMandatoryRollback = step is { Irreversible: true } or { OfferedUndo: null, AppliedChange.MayBeIrreversible: true }
            && EnvironmentProfileCatalog.GetRules(profile).RollbackMandatory,
        RollbackCommand = step.Rollback is { Automatic: false, Ask: null } rollback
            ? StepConnectorRegistry.GetForStep(step).ToPolicyCommand(step, rollback.Command)
            : null,
        Network = GetNetworkDestinations(step),
        Targets = step.Targets,
        Cluster = step.Cluster,
        Database = step.Database,
        Target = TargetKinds.FindForStep(step)?.DescribeToPolicy(step),
        TargetRules = TargetCommandRules.Find(step.Target),
        Login = step.Login,
        FolderDigest = StepFolder.FindArchive(step)?.Sha256,
        RunsModule = StepConnectorRegistry.GetForStep(step).RunsModule,
        FolderScripts = step.TypedFolder?.Scripts ?? [],
        EnforcesReadOnly = step.EnforceReadOnly,
        IsDryRun = step.IsDryRun,
        WorkingDirectory = step.WorkingDirectory,
    };

    /// <summary>Creates the policy question for a step's rollback command, or returns null if the step has none.</summary>
    public static PolicyQuestion? ForRollback(PlannedStep step, EnvironmentProfile profile) => step.Rollback?.Automatic != false ? null : new()
    {
        Profile = profile,
        Command = StepConnectorRegistry.GetForStep(step).ToPolicyCommand(step, StepShellState.GetCommandWithState(step, isRollback: true)),
        IsOnHosts = StepConnectorRegistry.GetForStep(step).RequiresHosts,
        BecomeUser = StepConnectorRegistry.GetForStep(step).GetEffectiveUser(step.Rollback?.Become),
        EquivalentScript = FileEditEffects.GetEquivalentScript(step.Rollback!.Command),
        Credentials = DeclaredCredentials.ForStep(step, StepConnectorRegistry.GetForStep(step).RequiresHosts),
        BecomePrograms = GetBecomePrograms(step),
        Network = GetNetworkDestinations(step),
        Targets = step.Targets,
        Cluster = step.Cluster,
        Database = step.Database,
        Target = TargetKinds.FindForStep(step)?.DescribeToPolicy(step),
        TargetRules = TargetCommandRules.Find(step.Target),
        Login = step.Login,
        FolderDigest = StepFolder.FindArchive(step)?.Sha256,
        FolderScripts = step.TypedFolder?.Scripts ?? [],
        EnforcesReadOnly = step.EnforceReadOnly,
        WorkingDirectory = step.WorkingDirectory,
    };

    /// <summary>Creates the policy question for the preview that runs again just before a step, or returns null if the step has none.</summary>
    public static PolicyQuestion? ForPreview(PlannedStep step, EnvironmentProfile profile) => PreviewStepFactory.FindPreview(step) is null ? null
        : ForStep(PreviewStepFactory.CreateFromStep(step),
            profile) with
        { BlastRadius = BlastRadius.Low, Destructive = false, LacksMandatoryRollback = false, RollbackCommand = null };

    private static ImmutableArray<string> GetNetworkDestinations(PlannedStep step) =>
        step.Network.AddRange(StepConnectorRegistry.GetForStep(step).GetHostEndpoints(step.Hosts));

    /// <summary>Whether any part of the command runs as a user other than the login user.</summary>
    public bool RunsAsAnotherUser => BecomeUser is not null || FindSudoAccounts().Any();

    /// <summary>Finds the accounts that sudo or doas in the command's own text switch to on its hosts.</summary>
    internal IEnumerable<string> FindSudoAccounts() =>
        IsOnHosts ? CommandAnalyzer.Analyze(Command, isOnHosts: true).Commands.Select(c => c.BecomeUser).OfType<string>() : [];

    private static ImmutableArray<string> GetBecomePrograms(PlannedStep step) =>
        [.. step.AllHosts.Select(h => h.BecomeMethod).Distinct().Order().Select(m => m.ToWireName()).DefaultIfEmpty("sudo")];
}
