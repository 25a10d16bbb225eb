using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Policy;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <summary>Compares what OPA is asked with what the latest release asked it (<c>tests/Stored/README.md</c>).</summary>
[Trait("Tier", "Slow")]
public sealed class RecordedOpaInputTests : IAsyncLifetime
{
    private const string FileName = "opa-inputs.json.br";

    private static readonly string Stored = Path.Combine(WorkingCopy.Root, "tests/Stored");

    private OpaStandIn _opa = null!;
    private TestApiServer _host = null!;
    private RecordedRequestPlanner _planner = null!;

    public async ValueTask InitializeAsync()
    {
        _opa = await OpaStandIn.StartAsync();
        // After a timeout, the remaining questions of a plan would not be asked.
        _host = await TestApiServer.StartAsync(new() { ["OPA:URL"] = _opa.Url, ["OPA:TIMEOUT"] = "20s" });
        _planner = new(_host);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _opa.DisposeAsync();
    }

    [Fact]
    public async Task RecordRelease_SameRequests_AskOpaAsListed()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_FORMAT") is { } level)
            await RecordAsync(Path.Combine(Stored, level, FileName));
        var latest = Directory.GetFiles(Stored, FileName, SearchOption.AllDirectories).Max(StringComparer.Ordinal)!;
        await using var stream = new BrotliStream(File.OpenRead(latest), CompressionMode.Decompress);
        var recordings = (await JsonSerializer.DeserializeAsync<List<RecordedQuestions>>(stream))!;
        var differences = new StringBuilder("# How today's OPA inputs differ from those of the latest release. See README.md.\n");

        foreach (var recorded in recordings)
            differences.Append(JsonDifferences.Describe(recorded.Input, recorded.Questions, await ListQuestionsAsync(recorded.Input)));

        recordings.Sum(recorded => recorded.Questions.Count).ShouldBeGreaterThan(recordings.Count);
        GeneratedDocument.CompareOrWrite("tests/Stored/opa-differences.txt", differences.ToString()).ShouldBeNull();
    }

    private async Task RecordAsync(string path)
    {
        var recordings = new List<RecordedQuestions>();
        foreach (var input in PlanInput.ListAll())
            recordings.Add(new(input, await ListQuestionsAsync(input)));
        await using var stream = new BrotliStream(File.Open(path, FileMode.CreateNew), CompressionLevel.SmallestSize);
        await JsonSerializer.SerializeAsync(stream, recordings);
    }

    /// <summary>The questions of one plan are sent concurrently, so they are sorted.</summary>
    private async Task<JsonArray> ListQuestionsAsync(PlanInput input)
    {
        _opa.Reset();
        await _planner.PlanAsync(input);
        var questions = _opa.Inputs.Select(question => question.GetRawText()).Distinct().Order(StringComparer.Ordinal);
        return [.. questions.Select(question => JsonNode.Parse(question))];
    }

    private sealed record RecordedQuestions(PlanInput Input, JsonArray Questions);
}
