using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Runbooks;

public sealed class RunbookSampleFileTests
{
    public static TheoryData<string> GetSampleFileNames() =>
    [
        .. Directory.GetFiles(RepositoryPaths.GetPath("runbooks"))
            .Where(f => !f.EndsWith("README.md", StringComparison.Ordinal))
            .Select(f => Path.GetFileName(f)!),
    ];

    [Theory]
    [MemberData(nameof(GetSampleFileNames))]
    public void Load_SampleFile_IsValidAndMatchesSchema(string file)
    {
        var loaded = RunbookLoader.Load(File.ReadAllBytes(RepositoryPaths.GetPath("runbooks", file)));
        loaded.Problems.ShouldBeEmpty();
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
            RegoDataTests.WriteNodeAsJson(json, ParseRawDocument(File.ReadAllText(RepositoryPaths.GetPath("runbooks", file))));
        GetSchemaErrors(Encoding.UTF8.GetString(stream.ToArray())).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(GetSampleFileNames))]
    public void Compile_SampleFileInItsEnvironments_ReportsNoProblems(string file)
    {
        var runbook = RunbookSamples.LoadValid(File.ReadAllText(RepositoryPaths.GetPath("runbooks", file)));
        foreach (var profile in EnvironmentProfileCatalog.All.Where(p => runbook.Environments.Contains(p.Environment) && p.Name != "prod-critical"))
        {
            var compiled = PlanCompiler.Compile(new CompileRequest
            {
                // A file cannot have a default.
                Runbook = runbook with { OptionalInputs = [.. runbook.Inputs.Where(i => i.Type == InputType.File).Select(i => i.Name)] },
                Version = 1,
                RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
                Profile = profile.Profile,
                // The strict preset allows no changes with a cloud's programs.
                Policy = runbook.Steps.Any(step => step.Target is not null) ? PolicyData.Load("preset: team", out _)! : PolicyData.Default,
                Inventory = TargetInventory.From(SampleInventory.ForEnvironment(profile.Environment))
                    .With(SampleInventory.GetDatabases(profile.Environment))
                    .With(SampleInventory.GetClouds(profile.Environment))
                    .With(new Dictionary<string, KubernetesCluster>
                    {
                        ["demo"] = new() { Name = "demo", Environment = profile.Environment, Server = "https://k8s.example", Credential = "cred-kube" },
                    }),
            });
            compiled.Problems.ShouldBeEmpty(profile.Name);
        }
    }

    [Fact]
    public void Schema_ContractSample_IsValid() =>
        GetSchemaErrors(CanonicalRunbookSerializer.ToJson(RunbookSamples.LoadValid(RunbookSamples.Contract))).ShouldBeEmpty();

    [Theory]
    [InlineData("""{"runbook_id":"rb-a","title":"T"}""")]
    [InlineData("""{"runbook_id":"a b","title":"T","steps":[{"name":"S","command":["ls"]}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":5,"steps":[{"name":"S","command":["ls"]}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"timeout":60}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"timeout":"soon"}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":[]}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"confidence_score":2}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"credentials":[{"env":"A"}]}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"bogus":1}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S"}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"use":"rb-b"}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","command":["ls"],"with":{"a":1}}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","use":"rb-b","timeout":"5m"}]}""")]
    [InlineData("""{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","use":"rb-b","with":{"a":{}}}]}""")]
    public void Schema_InvalidDocument_IsRejectedByLoaderAndSchema(string json)
    {
        RunbookLoader.Load(json, RunbookFormat.Json).Problems.ShouldNotBeEmpty();
        GetSchemaErrors(json).ShouldNotBeEmpty();
    }

    [Fact]
    public void Schema_ShortRunbook_IsValid() =>
        GetSchemaErrors("""{"hosts":"role=web","become":"root","steps":[{"command":"uptime"},{"use":"other"}]}""").ShouldBeEmpty();

    [Fact]
    public void Schema_RunbookWithUseStep_IsValid() =>
        GetSchemaErrors(
            """{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","use":"rb-b","with":{"server":"web-1","files":["a",2]},"when":"inputs.a"}]}"""
        )
            .ShouldBeEmpty();

    private static List<string> GetSchemaErrors(string json)
    {
        using var schema = JsonDocument.Parse(RunbookSchema.Document);
        using var document = JsonDocument.Parse(json);
        return [.. MinimalJsonSchemaValidator.GetErrors(schema.RootElement, document.RootElement)];
    }

    private static RawNode ParseRawDocument(string text) =>
        (MarkdownRunbookParser.IsMarkdownDocument(text)
            ? MarkdownRunbookParser.ParseRunbook(text, new RunbookProblemCollector())
            : RunbookDialect.ReadYaml(text, new RunbookProblemCollector()))!;
}
