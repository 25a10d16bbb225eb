using System.Text.Json.Serialization;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Sessions;

/// <summary>A named text.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">The text.</param>
[GenerateSerializer, Alias("cavra.named-value"), Immutable]
public sealed record NamedValue(string Name, string Value);

/// <summary>
/// Something that a step finds for the steps after it. Taken from its standard output or from a file; of that, with <paramref name="Json"/>, one
/// place of a JSON document; and of that, with <paramref name="Pattern"/>, what fits.
/// </summary>
/// <param name="Name">Later steps write <c>{{steps.ID.NAME}}</c>.</param>
/// <param name="File">A file in the step's own folder; null for standard output.</param>
/// <param name="Json">A JSON pointer.</param>
/// <param name="Pattern">An expression; its first group counts, if it has one.</param>
[GenerateSerializer, Alias("cavra.step-output-rule"), Immutable]
public sealed record StepOutputRule(
    string Name,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? File,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Json,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Pattern)
{
    /// <summary>When set, the value is a digest of all text, without lines that one of these expressions fits. Default: the text itself.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Ignore { get; init; }
}

/// <summary>What was found on one host.</summary>
/// <param name="Host">The host's name in the inventory.</param>
/// <param name="Values">What was found there.</param>
[GenerateSerializer, Alias("cavra.host-values"), Immutable]
public sealed record HostValues(string Host, ImmutableArray<NamedValue> Values);

/// <summary>What of a step is only known when the steps before it have run.</summary>
[GenerateSerializer, Alias("cavra.step-template"), Immutable]
public sealed record StepTemplate
{
    /// <summary>The command as the runbook has it; null when it needs nothing of earlier steps.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepCommand? Command { get; init; }

    /// <summary>The same of its rollback.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepCommand? Rollback { get; init; }

    /// <summary>The condition under which it runs; null when that is known.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? When { get; init; }

    /// <summary>The session's inputs, as far as these texts need them.</summary>
    [Id(3)] public ImmutableArray<NamedValue> Inputs { get; init; } = [];

    /// <summary>The inputs that the condition reads, each as JSON.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> WhenInputs { get; init; }

    /// <summary>What the command and its rollback need of earlier steps: <c>steps.ID.NAME</c>.</summary>
    [Id(4)] public ImmutableArray<string> Needs { get; init; } = [];

    /// <summary>
    /// Inputs of a used runbook whose values earlier steps find, each behind those that it names. What an input demands of its value holds for
    /// these too.
    /// </summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<InputDeclaration> Arguments { get; init; }

    /// <summary>The step's name, when it names what earlier steps find; else null. Digests have it as it is here.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Name { get; init; }

    /// <summary>Whether the step itself waits for others; else only its rollback does, for what the step finds.</summary>
    [JsonIgnore] public bool IsLate => When is not null || !Needs.IsDefaultOrEmpty;

    /// <summary>Capability of a worker that knows rollbacks with what their own step found.</summary>
    public const string OwnOutputsCapability = "rollback-outputs";

    /// <summary>Capability of a worker that knows <see cref="Arguments"/>.</summary>
    public const string ArgumentsCapability = "step-arguments";
}
