using System.Text.Json.Serialization;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Sessions;

/// <summary>A named string value.</summary>
/// <param name="Name">The name that identifies the value.</param>
/// <param name="Value">The value, as a string.</param>
[GenerateSerializer, Alias("cavra.named-value"), Immutable]
public sealed record NamedValue(string Name, string Value);

/// <summary>
/// An output that a step captures for later steps. It is read from standard output or a file, then optionally narrowed by <paramref
/// name="Json"/> and <paramref name="Pattern"/>.
/// </summary>
/// <param name="Name">The output name. Later steps refer to it as <c>{{steps.ID.NAME}}</c>.</param>
/// <param name="File">A file in the step's own folder; null for standard output.</param>
/// <param name="Json">A JSON pointer.</param>
/// <param name="Pattern">A regular expression. If it has a group, the first group is the value.</param>
[GenerateSerializer, Alias("cavra.step-output-rule"), Immutable]
public sealed record StepOutputRule(
    string Name,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? File,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Json,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Pattern)
{
    /// <summary>
    /// When set, the value is a digest of the text, excluding lines that match any of these regular expressions. Default: the text itself.
    /// </summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Ignore { get; init; }

    /// <summary>Whether the value is a list, which is stored as a JSON array of strings. Default: false.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsList { get; init; }

    /// <summary>The column of a SQL step's result that has the value, or null.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Column { get; init; }

    /// <summary>The values that a standing approval can cover, or null if it can cover none.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public OutputBounds? Grant { get; init; }
}

/// <summary>The limits within which a standing approval covers commands that use an output.</summary>
/// <param name="Pattern">A regular expression that the whole value, or each whole item, must match.</param>
/// <param name="MaxItems">The most items that a list can have on one host. Null for a single value.</param>
[GenerateSerializer, Alias("cavra.output-bounds"), Immutable]
public sealed record OutputBounds(string Pattern, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? MaxItems);

/// <summary>The output values from one host.</summary>
/// <param name="Host">The host's name in the inventory.</param>
/// <param name="Values">The output values from this host.</param>
[GenerateSerializer, Alias("cavra.host-values"), Immutable]
public sealed record HostValues(string Host, ImmutableArray<NamedValue> Values);

/// <summary>The parts of a step that are known only after earlier steps have run.</summary>
[GenerateSerializer, Alias("cavra.step-template"), Immutable]
public sealed record StepTemplate
{
    /// <summary>The command template from the runbook. Null if it does not depend on earlier steps.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepCommand? Command { get; init; }

    /// <summary>The rollback's command template. Null if it does not depend on step outputs.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepCommand? Rollback { get; init; }

    /// <summary>The condition for running the step. Null if it has already been evaluated.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? When { get; init; }

    /// <summary>The run inputs that these templates use.</summary>
    [Id(3)] public ImmutableArray<NamedValue> Inputs { get; init; } = [];

    /// <summary>The inputs that the condition reads, each as JSON.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> WhenInputs { get; init; }

    /// <summary>The outputs of earlier steps that the command and its rollback use, as <c>steps.ID.NAME</c>.</summary>
    [Id(4)] public ImmutableArray<string> Needs { get; init; } = [];

    /// <summary>
    /// Inputs of an included runbook whose values come from earlier steps, in dependency order. The inputs' validation rules also apply to
    /// these values.
    /// </summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<InputDeclaration> Arguments { get; init; }

    /// <summary>The step's name template, if it refers to outputs of earlier steps. Otherwise null. Digests use this unexpanded form.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Name { get; init; }

    /// <summary>The outputs among <see cref="Needs"/> that are lists. Default: none.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Lists { get; init; }

    /// <summary>The templates of the items for which the command is repeated. Default: none.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> ForEach { get; init; }

    /// <summary>Whether the values decide what an automatic rollback saves. Default: false.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool FillsHostChange { get; init; }

    /// <summary>The template of the working directory, if it depends on earlier steps or on an item. Otherwise null.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Cwd { get; init; }

    /// <summary>
    /// Whether the step itself depends on earlier steps. If false, only its rollback is deferred, because it uses the step's own outputs.
    /// </summary>
    [JsonIgnore] public bool DependsOnEarlierSteps => When is not null || !Needs.IsDefaultOrEmpty;
}
