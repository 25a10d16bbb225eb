using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Binds a parsed document to a <see cref="Runbook"/> and applies defaults. Malformed values are ignored, because schema validation has
/// already reported them.
/// </summary>
internal static class RunbookBinder
{
    internal static readonly ImmutableArray<TargetEnvironment> AllEnvironments = [TargetEnvironment.Dev, TargetEnvironment.Staging,
        TargetEnvironment.Prod];

    public static Runbook BindRunbook(RawMap root)
    {
        var reader = new RawMapReader(root);
        var shared = StepFieldDefinitions.ReadStepDefaults(reader);
        var runbook = new Runbook
        {
            RunbookId = reader.GetString("runbook_id") ?? "",
            Title = reader.GetString("title") ?? "",
            Description = reader.GetString("description"),
            Owner = reader.GetString("owner"),
            Tags = reader.GetStringList("tags"),
            Match = reader.GetMap("match") is { } match ? new RunbookMatch(match.GetString("ticket_prefix"), match.GetString("service")) : null,
            Environments = BindEnvironments(reader),
            NamesCriticalProfile = reader.GetString("profile") is not null,
            Inputs = [.. reader.GetList("inputs").OfType<RawMap>().Select(BindInput)],
            Arguments = [.. reader.GetList("arguments").OfType<RawMap>().Select(BindInput)],
            OptionalInputs = [.. reader.GetList("inputs").OfType<RawMap>().Where(IsOptional).Select(input => input.GetText("name") ?? "")],
            Values = EnvironmentValue.ReadFromRunbook(reader),
            Uses = [.. reader.GetList("uses").OfType<RawMap>().Select(BindRunbookUse)],
            Outputs = [.. (reader.GetMap("outputs")?.Fields ?? [])
                .Select(f => new RunbookOutput(f.Name, InputTemplateParser.NormalizeTemplates((f.Value as RawScalar)?.Text ?? "")))],
            WorkerRequirements = BindWorkerRequirements(reader),
            Prechecks = BindSteps(reader, "prechecks", shared),
            Steps = BindSteps(reader, "steps", shared),
            Postchecks = BindSteps(reader, "postchecks", shared),
        };
        if (reader.HasField(EnvironmentValue.Field))
        {
            foreach (var (_, step) in runbook.EnumerateAllSteps())
                EnvironmentValue.RewriteValuesAsInputs(step);
        }

        return runbook;
    }

    private static bool IsOptional(RawMap input) =>
        new RawMapReader(input).HasField("required") && BindInput(input) is { Required: false, Default: null };

    private static ImmutableArray<TargetEnvironment> BindEnvironments(RawMapReader reader)
    {
        var environments = reader.GetStringList("environments")
            .Select(t => Enum.TryParse<TargetEnvironment>(t, ignoreCase: true, out var value) ? value : (TargetEnvironment?)null)
            .OfType<TargetEnvironment>().Distinct().Order().ToImmutableArray();
        return environments.IsEmpty ? AllEnvironments : environments;
    }

    private static WorkerRequirements BindWorkerRequirements(RawMapReader reader) => reader.GetMap("worker_requirements") is not { } requirements
        ? new WorkerRequirements()
        : new WorkerRequirements
        {
            Capabilities = [.. requirements.GetStringList("capabilities").Order(StringComparer.Ordinal)],
            NetworkSegment = requirements.GetString("network_segment") ?? "any",
            MaxLatencyMs = requirements.GetInt32("max_latency_ms"),
        };

    internal static InputDeclaration BindInput(RawMap map)
    {
        var reader = new RawMapReader(map);
        var type = reader.GetEnum<InputType>("type") ?? InputType.String;
        return new InputDeclaration
        {
            Name = reader.GetString("name") ?? "",
            Type = type,
            Required = reader.GetBoolean("required"),
            IsSecret = reader.HasField("secret") ? reader.GetBoolean("secret") : null,
            Default = ReadInputValue(reader, "default", type),
            Pattern = reader.GetString("pattern"),
            Enum = reader.GetStringList("enum"),
            MaxLength = reader.GetInt32("max_length") ?? InputDeclaration.DefaultMaxLength,
            Description = reader.GetString("description"),
            Value = ReadInputValue(reader, "value", type),
        };
    }

    /// <summary>Reads an input value as a string. A list is returned as a JSON array.</summary>
    private static string? ReadInputValue(RawMapReader reader, string name, InputType type) =>
        type != InputType.List || !reader.HasField(name) ? reader.GetString(name) : ListInputExpander.SerializeItems(reader.GetStringOrList(name));

    private static RunbookUse BindRunbookUse(RawMap map)
    {
        var reader = new RawMapReader(map);
        return new RunbookUse(reader.GetString("runbook_id") ?? "", reader.GetInt32("version") ?? 0, reader.GetStringList("through"));
    }

    private static UseStepDeclaration? BindStepUse(RawMapReader step)
    {
        if (step.GetString("use") is not { } id)
            return null;
        var arguments = step.GetMap("with") is { } with
            ? with.Fields.Select(f => new UseStepInput(f.Name, with.GetStringOrList(f.Name), f.Value is RawList))
            : [];
        return new UseStepDeclaration(id, [.. arguments.Where(g => g.IsList || g.Values.Length == 1)]);
    }

    private static ImmutableArray<RunbookStep> BindSteps(RawMapReader reader, string phase, RunbookStep defaults)
    {
        var steps = ImmutableArray.CreateBuilder<RunbookStep>();
        foreach (var (map, i) in reader.GetList(phase).Select((node, i) => (node as RawMap, i)))
        {
            if (map is null)
                continue;
            var path = $"{phase}[{i}]";
            if (map[StepWave.Field] is not null)
            {
                steps.AddRange(map[StepLoop.Field] is null
                    ? StepWave.ReadNestedSteps(new RawMapReader(map), path, defaults, BindStep)
                    : StepLoop.ReadNestedSteps(new RawMapReader(map), path, defaults, BindStep));
                continue;
            }

            var step = BindStep(new RawMapReader(map), defaults);
            step.SourcePath = steps.Count == i ? null : path;
            steps.Add(step);
        }

        return steps.ToImmutable();
    }

    private static RunbookStep BindStep(RawMapReader reader, RunbookStep defaults)
    {
        var step = StepFieldDefinitions.ReadStep(reader, defaults);
        step.Use = BindStepUse(reader);
        return step;
    }
}
