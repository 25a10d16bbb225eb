using System.Reflection;
using System.Runtime.CompilerServices;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Requires every step field to be classified: a preview step either inherits the field, computes it or keeps the default.</summary>
public sealed class StepPreviewTests
{
    private static readonly string[] InheritedFields =
    [
        nameof(RunbookStep.Timeout), nameof(RunbookStep.Idempotent), nameof(RunbookStep.ConfidenceScore), nameof(RunbookStep.AutoApproveThreshold),
        nameof(RunbookStep.RetryBackoff), nameof(RunbookStep.Credentials), nameof(RunbookStep.Writable), nameof(RunbookStep.Network),
        nameof(RunbookStep.Targets), nameof(RunbookStep.Cwd), nameof(RunbookStep.Connector), nameof(RunbookStep.Inventory),
        nameof(RunbookStep.Become), nameof(RunbookStep.Lock), nameof(RunbookStep.Services), nameof(RunbookStep.Folder), nameof(RunbookStep.Ask),
        nameof(RunbookStep.SourcePath), nameof(RunbookStep.Use), nameof(RunbookStep.Cluster), nameof(RunbookStep.Namespace),
        nameof(RunbookStep.Database), nameof(RunbookStep.Target), nameof(RunbookStep.MaxRows), nameof(RunbookStep.Login), "TypedFolder",
        nameof(RunbookStep.Undo), nameof(RunbookStep.SourceRunbooks), "TypedOptions", "SqlSecrets", "HasRewrittenQuotes", "Input",
    ];

    private static readonly string[] DefaultedFields =
    [
        nameof(RunbookStep.RollbackOf), "CanExtendTimeout", "InfersRollback", "TestsHost", "Prompt", "IsCleanup", "ForEach",
        "LoopKey", "FailsRunAtEnd", "DeclinesPreview", "IsIrreversibleByDefault", nameof(RunbookStep.Grace),
        nameof(RunbookStep.Description), nameof(RunbookStep.Preview), nameof(RunbookStep.Rollback), nameof(RunbookStep.RequiresRollback),
        nameof(RunbookStep.Critical), nameof(RunbookStep.Destructive), nameof(RunbookStep.Irreversible), nameof(RunbookStep.BlastRadius),
        nameof(RunbookStep.OnFailure), nameof(RunbookStep.Quorum), nameof(RunbookStep.MaxRetries), nameof(RunbookStep.ActionBudget),
        nameof(RunbookStep.Expect), nameof(RunbookStep.Keep), nameof(RunbookStep.Wave), nameof(RunbookStep.Terminal),
        nameof(RunbookStep.Files), nameof(RunbookStep.Copy), nameof(RunbookStep.Guard),
    ];

    private static readonly string[] ComputedFields =
    [
        nameof(RunbookStep.Name), nameof(RunbookStep.Command), nameof(RunbookStep.IsPreview), nameof(RunbookStep.StepId),
        nameof(RunbookStep.Outputs), nameof(RunbookStep.IsCheck), nameof(RunbookStep.Rollout), nameof(RunbookStep.Hosts), nameof(RunbookStep.When),
        nameof(RunbookStep.IsDryRun),
    ];

    private static readonly Dictionary<string, PropertyInfo> Properties = typeof(RunbookStep)
        .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Where(property => property.CanWrite)
        .ToDictionary(property => property.Name);

    [Fact]
    public void StepFields_EveryProperty_IsClassifiedOnce() =>
        InheritedFields.Concat(DefaultedFields).Concat(ComputedFields).ShouldBe(Properties.Keys, ignoreOrder: true);

    [Fact]
    public void CreatePreviewStep_InheritedFields_AreCopied()
    {
        var step = CreateStep();
        var preview = StepPreview.CreatePreviewStep([step], "preview_1");
        InheritedFields.Where(name => !HaveSameValue(name, preview, step)).ShouldBeEmpty();
    }

    [Fact]
    public void CreatePreviewStep_DefaultedFields_AreNotCopied()
    {
        var preview = StepPreview.CreatePreviewStep([CreateStep()], "preview_1");
        DefaultedFields.Where(name => !HaveSameValue(name, preview, new RunbookStep())).ShouldBeEmpty();
    }

    private static bool HaveSameValue(string name, RunbookStep left, RunbookStep right) =>
        Equals(Properties[name].GetValue(left), Properties[name].GetValue(right));

    /// <summary>Creates a step in which every inherited and defaulted field differs from its default.</summary>
    private static RunbookStep CreateStep()
    {
        var step = new RunbookStep();
        foreach (var property in InheritedFields.Concat(DefaultedFields).Select(name => Properties[name]))
            property.SetValue(step, CreateDifferentValue(property.PropertyType, property.GetValue(step)));
        InheritedFields.Concat(DefaultedFields).Where(name => HaveSameValue(name, step, new RunbookStep())).ShouldBeEmpty();
        return step;
    }

    private static object CreateDifferentValue(Type type, object? original) => original switch
    {
        bool flag => !flag,
        double number => number + 0.01,
        TimeSpan duration => duration + TimeSpan.FromSeconds(1),
        BlastRadius => BlastRadius.High,
        StepExpectation => new StepExpectation(1, null),
        ImmutableArray<string> => ImmutableArray.Create("other"),
        ImmutableArray<StepCredential> => ImmutableArray.Create(new StepCredential("other", null, StepCredential.MaxTtl)),
        _ when type == typeof(string) => "other",
        _ when type == typeof(StepPreview) => new StepPreview(new() { Argv = ["diff"] }, []),
        _ => RuntimeHelpers.GetUninitializedObject(Nullable.GetUnderlyingType(type) ?? type),
    };
}
