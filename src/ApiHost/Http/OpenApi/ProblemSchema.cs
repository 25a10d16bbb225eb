using System.Text.Json.Serialization;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Describes what <see cref="ProblemResponseWriter"/> writes.</summary>
internal sealed record Problem(
    string Type,
    string Title,
    int Status,
    string Detail,
    string Code,
    string TraceId,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string NextStep,
    [property: JsonIgnore(Condition = WhenWritingDefault)] Dictionary<string, string[]> Errors,
    [property: JsonIgnore(Condition = WhenWritingDefault)] ProblemRulesItem[] Rules,
    [property: JsonIgnore(Condition = WhenWritingDefault)] RunbookProblem[] Problems,
    [property: JsonIgnore(Condition = WhenWritingDefault)] RefusalCause Cause,
    [property: JsonIgnore(Condition = WhenWritingDefault)] int SessionId,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string RunbookId,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string BreakGlassId,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string ProposalId,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string ConfirmationUrl,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string Credentials,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string Environments,
    [property: JsonIgnore(Condition = WhenWritingDefault)] string DecidedBy,
    [property: JsonIgnore(Condition = WhenWritingDefault)] DateTimeOffset DecidedAt);

/// <summary>A policy rule that caused a refusal.</summary>
internal sealed record ProblemRulesItem(string Id, string Reason);
