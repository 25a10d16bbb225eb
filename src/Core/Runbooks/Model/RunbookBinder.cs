using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Binds a parsed document to a <see cref="Runbook"/> and applies defaults. Malformed values are ignored, because schema validation has
/// already reported them.
/// </summary>
internal static class RunbookBinder
{
    private static readonly ImmutableArray<TargetEnvironment> Everywhere = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod];

    public static Runbook Bind(RawMap root)
    {
        var read = new RawReader(root);
        var shared = StepFields.ReadShared(read);
        var runbook = new Runbook
        {
            RunbookId = read.Text("runbook_id") ?? "",
            Title = read.Text("title") ?? "",
            Description = read.Text("description"),
            Owner = read.Text("owner"),
            Match = read.Map("match") is { } match ? new RunbookMatch(match.Text("ticket_prefix"), match.Text("service")) : null,
            Environments = Environments(read),
            Inputs = [.. read.List("inputs").OfType<RawMap>().Select(BindInput)],
            Arguments = [.. read.List("arguments").OfType<RawMap>().Select(BindInput)],
            Values = EnvironmentValue.Read(read),
            Uses = [.. read.List("uses").OfType<RawMap>().Select(BindUse)],
            Outputs = [.. (read.Map("outputs")?.Fields ?? []).Select(f => new RunbookOutput(f.Name, InputTemplate.Normal((f.Value as RawScalar)?.Text ?? "")))],
            WorkerRequirements = Requirements(read),
            Prechecks = Steps(read, "prechecks", shared),
            Steps = Steps(read, "steps", shared),
            Postchecks = Steps(read, "postchecks", shared),
        };
        if (read.Has(EnvironmentValue.Field))
        {
            foreach (var (_, step) in runbook.Numbered())
                EnvironmentValue.UseInputs(step);
        }

        return runbook;
    }

    private static ImmutableArray<TargetEnvironment> Environments(RawReader read)
    {
        var named = read.Texts("environments")
            .Select(t => Enum.TryParse<TargetEnvironment>(t, ignoreCase: true, out var value) ? value : (TargetEnvironment?)null)
            .OfType<TargetEnvironment>().Distinct().Order().ToImmutableArray();
        return named.IsEmpty ? Everywhere : named;
    }

    private static WorkerRequirements Requirements(RawReader read) => read.Map("worker_requirements") is not { } needs
        ? new WorkerRequirements()
        : new WorkerRequirements
        {
            Capabilities = [.. needs.Texts("capabilities").Order(StringComparer.Ordinal)],
            NetworkSegment = needs.Text("network_segment") ?? "any",
            MaxLatencyMs = needs.Int("max_latency_ms"),
        };

    internal static InputDeclaration BindInput(RawMap map)
    {
        var read = new RawReader(map);
        var type = read.Choice<InputType>("type") ?? InputType.String;
        return new InputDeclaration
        {
            Name = read.Text("name") ?? "",
            Type = type,
            Required = read.Bool("required"),
            Default = Value(read, "default", type),
            Pattern = read.Text("pattern"),
            Enum = read.Texts("enum"),
            MaxLength = read.Int("max_length") ?? InputDeclaration.DefaultMaxLength,
            Description = read.Text("description"),
            Value = Value(read, "value", type),
        };
    }

    /// <summary>Reads an input value as a string. A list is returned as a JSON array.</summary>
    private static string? Value(RawReader read, string name, InputType type) =>
        type != InputType.List || !read.Has(name) ? read.Text(name) : ListInputs.Write(read.Values(name));

    private static RunbookUse BindUse(RawMap map)
    {
        var read = new RawReader(map);
        return new RunbookUse(read.Text("runbook_id") ?? "", read.Int("version") ?? 0, read.Texts("through"));
    }

    private static StepUse? Use(RawReader step)
    {
        if (step.Text("use") is not { } id)
            return null;
        var given = step.Map("with") is { } with ? with.Fields.Select(f => new GivenInput(f.Name, with.Values(f.Name), f.Value is RawList)) : [];
        return new StepUse(id, [.. given.Where(g => g.IsList || g.Texts.Length == 1)]);
    }

    private static ImmutableArray<RunbookStep> Steps(RawReader read, string phase, RunbookStep shared)
    {
        var steps = ImmutableArray.CreateBuilder<RunbookStep>();
        foreach (var (map, i) in read.List(phase).Select((node, i) => (node as RawMap, i)))
        {
            if (map is null)
                continue;
            var path = $"{phase}[{i}]";
            if (map[StepWave.Field] is not null)
            {
                steps.AddRange(StepWave.Read(new RawReader(map), path, shared, Step));
                continue;
            }

            var step = Step(new RawReader(map), shared);
            step.Path = steps.Count == i ? null : path;
            steps.Add(step);
        }

        return steps.ToImmutable();
    }

    private static RunbookStep Step(RawReader read, RunbookStep shared)
    {
        var step = StepFields.Read(read, shared);
        step.Use = Use(read);
        return step;
    }
}
