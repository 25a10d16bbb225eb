using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy;

/// <summary>The result of evaluating policy for a step.</summary>
[GenerateSerializer, Alias("cavra.verdict")]
[JsonConverter(typeof(SnakeCaseEnumConverter<Verdict>))]
public enum Verdict
{
    /// <summary>The step may run.</summary>
    Allow,

    /// <summary>The step may run after it is approved.</summary>
    RequireApproval,

    /// <summary>The step may not run.</summary>
    Deny,
}

/// <summary>A policy rule that applied, with a human-readable reason.</summary>
[GenerateSerializer, Alias("cavra.rule-hit"), Immutable]
public sealed record RuleHit(string Id, string Reason)
{
    /// <summary>The ID of the rule that auto-approves a gate whose steps are proven to be read-only.</summary>
    public const string ReadOnlyRuleId = "auto.reads";

    /// <summary>The ID of the rule that auto-approves a preview because the signer of the commit has reviewed its command.</summary>
    public const string ReviewedPreviewRuleId = "preview.reviewed";

    /// <summary>The ID of the rule that lets a change to rows be previewed without approval.</summary>
    public const string RowPreviewRuleId = "preview.rows";
}

/// <summary>The policy decision for a step. The preview shows, the run enforces and the worker rechecks this same decision.</summary>
[GenerateSerializer, Alias("cavra.policy-decision"), Immutable]
public sealed record PolicyDecision
{
    /// <summary>Allow, require approval, or deny.</summary>
    [Id(0)] public required Verdict Verdict { get; init; }

    /// <summary>Every rule that applied, the deciding one first.</summary>
    [Id(1)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>A human-readable explanation for the operator.</summary>
    [Id(2)] public required string Reason { get; init; }

    /// <summary>The digest of the policy that produced the decision.</summary>
    [Id(3)] public required string Revision { get; init; }

    /// <summary>True when the step needs two approvals.</summary>
    [Id(4)] public bool TwoKey { get; init; }
}
