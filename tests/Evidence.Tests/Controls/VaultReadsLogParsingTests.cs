using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Evidence.Tests.Controls;

/// <summary>Tests how the control reports logs that it cannot use. The archive's period ends on 2026-03-01 at 03:00.</summary>
public sealed class VaultReadsLogParsingTests : IDisposable
{
    private const string Entry = """
        {"time":"2026-03-01T02:30:00Z","type":"request","request":{"id":"r-1","operation":"read","path":"secret/data/db"}}
        """;

    private readonly EvidenceFixture _given = new();

    public void Dispose() => _given.Dispose();

    [Theory]
    [InlineData("\"id\":\"r-1\",", "", "the entry has no request.id")]
    [InlineData("\"operation\":\"read\",", "", "the entry has no request.operation")]
    [InlineData("2026-03-01T02:30:00Z", "yesterday", "the entry's time is missing or invalid")]
    [InlineData("\"type\":\"request\",", "", "not a Vault audit entry")]
    [InlineData("}}", "", "not a complete Vault audit log entry")]
    public async Task VaultReads_InvalidEntry_ReportsOnlyItsCause(string original, string replacement, string problem)
    {
        var control = await EvaluateAuditLogAsync(Entry.Replace(original, replacement, StringComparison.Ordinal));

        control.UnreadEvidence.ShouldHaveSingleItem().ShouldStartWith("audit.log:1: " + problem);
    }

    [Theory]
    [InlineData(Entry, "jq -c . FILE")]
    [InlineData("[" + Entry + "]", "jq -c '.[]' FILE")]
    public async Task VaultReads_PrettyPrintedJson_SuggestsConversionCommandOnce(string json, string command)
    {
        using var document = JsonDocument.Parse(json);
        using var stream = new MemoryStream();
        await using (var writer = new Utf8JsonWriter(stream, new() { Indented = true })) document.WriteTo(writer);
        var lines = Encoding.UTF8.GetString(stream.ToArray()).Split('\n');

        var control = await EvaluateAuditLogAsync([.. lines, Entry]);

        control.UnreadEvidence.ShouldMentionEach($"audit.log:1 ... pretty-printed ... {command}", $"audit.log ... {lines.Length - 1} more lines");
        control.Findings.ShouldHaveSingleItem().Location.ShouldBe("secret/data/db");
    }

    [Fact]
    public async Task VaultReads_EmptyOrOutOfPeriodLog_ReportsNoEntries()
    {
        foreach (var line in new[] { "", Entry.Replace("2026", "2036", StringComparison.Ordinal) })
            (await EvaluateAuditLogAsync(line)).UnreadEvidence.ShouldMentionEach("no audit entry ... period");
    }

    private async Task<VaultReadsControl> EvaluateAuditLogAsync(params string[] lines)
    {
        var control = new VaultReadsControl([], logs => logs.ReadFile("audit.log", lines));
        control.CompleteEvaluation(_given.VerifyEvidence(await _given.CreateArchiveAsync(7)));
        return control;
    }
}
