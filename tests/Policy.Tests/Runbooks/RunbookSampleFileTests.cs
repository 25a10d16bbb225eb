using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Runbooks;

public sealed class RunbookSampleFileTests
{
    public static TheoryData<string> Files() =>
    [
        .. Directory.GetFiles(Repository.File("runbooks"))
            .Where(f => !f.EndsWith("README.md", StringComparison.Ordinal))
            .Select(f => Path.GetFileName(f)!),
    ];

    [Theory]
    [MemberData(nameof(Files))]
    public void SampleFile_Loaded_HasNoProblemsAndFitsTheSchema(string file)
    {
        var loaded = RunbookLoader.Load(File.ReadAllBytes(Repository.File("runbooks", file)));
        loaded.Problems.ShouldBeEmpty();
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
            RegoDataTests.Write(json, Read(File.ReadAllText(Repository.File("runbooks", file))));
        SchemaErrors(Encoding.UTF8.GetString(stream.ToArray())).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void SampleFile_CompiledForItsEnvironments_MayStart(string file)
    {
        var runbook = RunbookSamples.Load(File.ReadAllText(Repository.File("runbooks", file)));
        foreach (var profile in EnvironmentProfileCatalog.All.Where(p => runbook.Environments.Contains(p.Environment) && p.Name != "prod-critical"))
        {
            var compiled = PlanCompiler.Compile(new CompileRequest
            {
                Runbook = runbook,
                Version = 1,
                RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
                Profile = profile.Profile,
                Policy = PolicyData.Default,
                Hosts = SampleInventory.Of(profile.Environment),
            });
            compiled.Problems.ShouldBeEmpty(profile.Name);
        }
    }

    [Fact]
    public void ContractSample_FitsTheSchema() =>
        SchemaErrors(CanonicalRunbookSerializer.ToJson(RunbookSamples.Load(RunbookSamples.Contract))).ShouldBeEmpty();

    [Theory]
    [InlineData("""{"runbook_id":"rb-a","title":"T"}""")]
    [InlineData("""{"runbook_id":"a","title":"T","steps":[{"name":"S","command":["ls"]}]}""")]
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
    public void BadDocument_IsRefusedByLoaderAndSchema(string json)
    {
        RunbookLoader.Load(json, RunbookFormat.Json).Problems.ShouldNotBeEmpty();
        SchemaErrors(json).ShouldNotBeEmpty();
    }

    [Fact]
    public void RunbookThatUsesAnother_FitsTheSchema() =>
        SchemaErrors(
            """{"runbook_id":"rb-a","title":"T","steps":[{"name":"S","use":"rb-b","with":{"server":"web-1","files":["a",2]},"when":"inputs.a"}]}"""
        )
            .ShouldBeEmpty();

    private static List<string> SchemaErrors(string json)
    {
        using var schema = JsonDocument.Parse(RunbookSchema.Document);
        using var document = JsonDocument.Parse(json);
        return [.. JsonSchemaCheck.Errors(schema.RootElement, document.RootElement)];
    }

    private static RawNode Read(string text) =>
        (MarkdownRunbookParser.IsMarkdownDocument(text)
            ? MarkdownRunbookParser.ParseRunbook(text, new RunbookProblemCollector())
            : RunbookDialect.ReadYaml(text, new RunbookProblemCollector()))!;
}
