using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Releases.Replay;

/// <summary>
/// Sends the same requests to an earlier release and to this build, and compares the status, the error code and the named fields. See
/// <c>tests/Stored/README.md</c>.
/// </summary>
[Trait("Tier", "Slow")]
public sealed partial class ApiReplayTests
{
    private const string CorrectionsPath = "tests/Stored/api-differences.txt";
    private const string ReportPath = "artifacts/api-replay.txt";

    [Fact]
    public async Task Requests_SentToFormerRelease_GetSameStatusCodeAndFields()
    {
        var programs = Environment.GetEnvironmentVariable("CAVRA_FORMER");
        Assert.SkipWhen(programs is null, "needs an older version's programs: .ci/upgrade COMMIT builds them");
        await using var former = await ReplayServer.StartAsync(programs);
        await using var current = await ReplayServer.StartAsync(RunningCluster.BinariesRoot);
        var variants = new RequestVariants(JsonNode.Parse(await former.GetDocumentAsync())!);
        var comparer = new OutcomeComparer(
            await former.GetDocumentAsync(), await current.GetDocumentAsync(), Path.Combine(GeneratedDocument.Root, CorrectionsPath));

        var results = new List<(string Verdict, string Line)>();
        var divergedTenants = new HashSet<string>();
        foreach (var request in variants.ListAll().Concat(ReadRecordedRequests()).Where(IsReplayable))
        {
            var source = request.Variant is null ? "recorded" : "variant";
            if (request.Variant is null && divergedTenants.Contains(request.Caller!.Tenant))
            {
                results.Add(($"{source} skipped", ""));
                continue;
            }

            var outcomes = await Task.WhenAll(former.SendAsync(request), current.SendAsync(request));
            results.Add(($"{source} {comparer.Compare(request, outcomes[0], outcomes[1])}", $"{request} {outcomes[0]} -> {outcomes[1]}"));
            // Once only one server has accepted a change, the rest of that test meets different data.
            if (request.Method != "GET" && outcomes.Count(outcome => outcome.Status < 400) == 1)
                divergedTenants.Add(request.Caller!.Tenant);
        }

        var counts = results.CountBy(result => result.Verdict).Select(count => $"{count.Value} {count.Key}");
        var lines = results.Where(result => result.Line.Length > 0).Select(result => $"{result.Verdict}: {result.Line}");
        await File.WriteAllLinesAsync(Path.Combine(GeneratedDocument.Root, ReportPath), counts.Concat(lines));
        results.Count.ShouldBeGreaterThan(1000);
        results.Count(result => result.Verdict.EndsWith(OutcomeComparer.Different, StringComparison.Ordinal)).ShouldBe(0, $"See {ReportPath}");
    }

    private static IEnumerable<ReplayRequest> ReadRecordedRequests()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_REPLAY_REQUESTS") is not { } file)
            return [];

        // Tests poll, so each distinct read is sent only once.
        var reads = new HashSet<string>();
        return File.ReadLines(file)
            .Select(line => (Line: line, Request: JsonSerializer.Deserialize<ReplayRequest>(line)!))
            .Where(recorded => recorded.Request.Method != "GET" || reads.Add(recorded.Line))
            .Select(recorded => recorded.Request);
    }

    private static bool IsReplayable(ReplayRequest request)
    {
        if (LongPollPattern().IsMatch(request.Target))
            return false;

        // The servers must contact no other address and execute no step, so these routes get only requests that they refuse.
        var isRestricted = OutboundRoutePattern().IsMatch(request.Target) || BackoutRoutePattern().IsMatch(request.Target);
        if (request.Method == "GET" || !isRestricted)
            return true;
        return request.Variant?.StartsWith("no_such_field=", StringComparison.Ordinal) == true;
    }

    [GeneratedRegex("[?&]wait=([1-9]|[12][0-9])(&|$)", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex LongPollPattern();

    [GeneratedRegex("^/api/v1/(sources|notification-channels|demo|hosts/[^/]+/scan)", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex OutboundRoutePattern();

    /// <summary>These routes move runs to the server's built-in worker, after which a response depends on how far a run has come.</summary>
    [GeneratedRegex("^/api/v1/(admin/backout|feature-flags/worker_orchestration)", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex BackoutRoutePattern();
}
