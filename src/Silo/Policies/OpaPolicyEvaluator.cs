using System.Buffers;
using System.Net.Http.Headers;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Policies;

/// <summary>
/// Queries Open Policy Agent over its REST API (<c>POST /v1/data/cavra/policy/decision</c> at <c>CAVRA_OPA__URL</c>). The path is constant,
/// so it never contains tenant or runbook input. Fails closed: a missing, invalid or late response is a denial.
/// </summary>
internal sealed partial class OpaPolicyEvaluator : IExternalPolicyEngine, IDisposable
{
    private const string DecisionPath = "/v1/data/cavra/policy/decision?provenance=true";
    private const int MaxResponseBytes = 1 << 20;
    private const int MaxRules = 100;
    private const int MaxTextLength = 500;
    private const int MaxConcurrentQueries = 8;
    private readonly HttpClient _http;
    private readonly Uri _decisionUrl;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly ILogger<OpaPolicyEvaluator> _logger;
    private long _failures;

    public OpaPolicyEvaluator(HttpClient http, OpaSettings settings, TimeProvider time, ILogger<OpaPolicyEvaluator> logger) =>
        (_http, _decisionUrl, _timeout, _time, _logger) = (http, new Uri(settings.Url, DecisionPath), settings.Timeout, time, logger);

    public long FailureCount => Interlocked.Read(ref _failures);

    /// <inheritdoc/>
    public bool IsConfigured => true;

    /// <summary>Registers the HTTP client, which is named after this class.</summary>
    public static void AddHttpClient(IServiceCollection services, OpaSettings settings) => services
        .AddHttpClient(nameof(OpaPolicyEvaluator), client =>
        {
            (client.Timeout, client.MaxResponseContentBufferSize) = (Timeout.InfiniteTimeSpan, MaxResponseBytes);
            if (settings.Token is { } token) client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        })
        // A redirect would send the policy query to another server.
        .ConfigurePrimaryHttpMessageHandler(() =>
            new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) });

    public async Task<ImmutableArray<PolicyDecision>> EvaluateAsync(ImmutableArray<PolicyQuestion> questions, CancellationToken cancellationToken)
    {
        // All queries share one timeout, because starting a session waits for them.
        using var timeoutSource = new CancellationTokenSource(_timeout, _time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(timeoutSource.Token, cancellationToken);
        using var throttle = new SemaphoreSlim(MaxConcurrentQueries);
        return [.. await Task.WhenAll(questions.Select(async question =>
        {
            try
            {
                await throttle.WaitAsync(linkedSource.Token);
                try
                {
                    return await QueryDecisionAsync(question, linkedSource.Token);
                }
                finally
                {
                    throttle.Release();
                }
            }
            catch (OperationCanceledException)
            {
                return RecordFailureAndDeny("opa.unavailable", $"Denied: the policy service did not respond within {_timeout.TotalSeconds:0.#} s.");
            }
        }))];
    }

    public void Dispose() => _http.Dispose();

    private async Task<PolicyDecision> QueryDecisionAsync(PolicyQuestion question, CancellationToken cancellationToken)
    {
        try
        {
            using var content = CreateRequestBody(question);
            using var response = await _http.PostAsync(_decisionUrl, content, cancellationToken);
            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            return response.IsSuccessStatusCode
                ? ParseDecision(body)
                : RecordFailureAndDeny("opa.unavailable", $"Denied: the policy service returned HTTP {(int)response.StatusCode}.");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return RecordFailureAndDeny("opa.unavailable", "Denied: the policy service is unreachable.", e.Message);
        }
        catch (JsonException e)
        {
            return RecordFailureAndDeny("opa.invalid", "Denied: the policy service's response could not be parsed.", e.Message);
        }
    }

    private static ReadOnlyMemoryContent CreateRequestBody(PolicyQuestion question)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WritePropertyName("input");
            OpaInputWriter.Write(json, question);
            json.WriteEndObject();
        }

        return new ReadOnlyMemoryContent(buffer.WrittenMemory) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
    }

    /// <summary>
    /// Parses OPA's response: <c>{"result": true | false | {"allow", "two_keys", "approval", "rules": [{"id", "reason"}]}}</c>. OPA omits
    /// <c>result</c> if the decision is undefined.
    /// </summary>
    private PolicyDecision ParseDecision(byte[] body)
    {
        using var document = JsonDocument.Parse(body);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Object || !root.TryGetProperty("result", out var result))
            return RecordFailureAndDeny("opa.undefined", "Denied: the policy service returned no decision for this command.");
        var revision = ReadRevision(root);
        if (result.ValueKind is JsonValueKind.True or JsonValueKind.False)
            return CreateDecision(result.GetBoolean(), false, false, [], revision);
        if (result.ValueKind != JsonValueKind.Object || ReadBoolean(result, "allow", required: true) is not { } allow
            || ReadBoolean(result, "two_keys", required: false) is not { } twoKeys
            || ReadBoolean(result, "approval", required: false) is not { } approval)
            return RecordFailureAndDeny("opa.invalid", "Denied: the policy service's response is not a valid decision.");
        return CreateDecision(allow, twoKeys, approval, ReadRuleHits(result), revision);
    }

    private static PolicyDecision CreateDecision(bool allow, bool twoKeys, bool approval, ImmutableArray<RuleHit> rules, string revision)
    {
        var verdict = !allow ? Verdict.Deny : twoKeys || approval ? Verdict.RequireApproval : Verdict.Allow;
        if (rules.IsEmpty)
            rules =
            [
                new RuleHit(
                    "opa.decision",
                    verdict switch
                    {
                        Verdict.Deny => "Denied by the policy service.",
                        Verdict.Allow => "Allowed by the policy service.",
                        _ => "The policy service requires approval.",
                    }
                ),
            ];
        return new()
        {
            Verdict = verdict,
            TwoKey = allow && twoKeys,
            Rules = rules,
            Reason = rules[0].Reason,
            Revision = revision,
        };
    }

    /// <summary>
    /// Returns a Boolean property, or false if an optional property is absent. Returns null if the value is not a Boolean or a required
    /// property is absent.
    /// </summary>
    private static bool? ReadBoolean(JsonElement result, string name, bool required) =>
        !result.TryGetProperty(name, out var value)
            ? (required ? null : false)
            : value.ValueKind switch
            {
                JsonValueKind.True => true,
                JsonValueKind.False => false,
                _ => null,
            };

    private static ImmutableArray<RuleHit> ReadRuleHits(JsonElement result)
    {
        var rules = ImmutableArray.CreateBuilder<RuleHit>();
        if (result.TryGetProperty("rules", out var list) && list.ValueKind == JsonValueKind.Array)
            foreach (var rule in list.EnumerateArray().Take(MaxRules))
                if (rule.ValueKind == JsonValueKind.Object && ReadSanitizedString(rule, "id") is { Length: > 0 } id)
                    rules.Add(
                        new RuleHit("opa:" + id, ReadSanitizedString(rule, "reason") is { Length: > 0 } reason
                            ? reason
                            : "The policy service gave no reason."));
        return rules.ToImmutable();
    }

    private static string? ReadSanitizedString(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String && value.GetString() is { } text
            ? new string([.. (text.Length > MaxTextLength ? text[..MaxTextLength] : text).Select(c => char.IsControl(c) ? '?' : c)])
            : null;

    /// <summary>Returns the names and revisions of OPA's active bundles. A policy that was loaded without a bundle has no revision.</summary>
    private static string ReadRevision(JsonElement root)
    {
        if (!root.TryGetProperty("provenance", out var provenance) || provenance.ValueKind != JsonValueKind.Object)
            return "opa";
        if (provenance.TryGetProperty("bundles", out var bundles) && bundles.ValueKind == JsonValueKind.Object)
        {
            var names = bundles.EnumerateObject().Where(b => b.Value.ValueKind == JsonValueKind.Object)
                .Select(b => $"{b.Name}={ReadSanitizedString(b.Value, "revision")}").Order(StringComparer.Ordinal).ToList();
            if (names.Count > 0)
                return "opa:" + string.Join(',', names);
        }

        return ReadSanitizedString(provenance, "revision") is { Length: > 0 } revision ? "opa:" + revision : "opa";
    }

    private PolicyDecision RecordFailureAndDeny(string rule, string reason, string? cause = null)
    {
        Interlocked.Increment(ref _failures);
        LogQueryFailed(_logger, rule, cause ?? reason);
        return new() { Verdict = Verdict.Deny, Rules = [new RuleHit(rule, reason)], Reason = reason, Revision = "opa" };
    }

    [LoggerMessage(2603, LogLevel.Warning, "No valid response from the policy service ({Rule}): {Cause}")]
    private static partial void LogQueryFailed(ILogger logger, string rule, string cause);
}

/// <summary>The connection settings for Open Policy Agent.</summary>
/// <param name="Url">The scheme, host and port.</param>
/// <param name="Timeout">The total timeout for all queries of one plan.</param>
/// <param name="Token">The bearer token, or null if OPA requires none.</param>
public sealed record OpaSettings(Uri Url, TimeSpan Timeout, string? Token)
{
    /// <summary>Omits the token so that it cannot leak into logs.</summary>
    public override string ToString() => $"{nameof(OpaSettings)} {{ {Url} }}";
}
