using System.Text.Json.Serialization;
using Cavra.Actors.Client;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>The result of an audit control, as <c>cavra evidence control -o json</c> prints it.</summary>
/// <param name="Answer">Whether the control is satisfied, or null if the evidence is not trusted.</param>
internal sealed record OfflineControlReport(
    string Control,
    string Question,
    string? Environment,
    string? Answer,
    OfflineControlReport.Verification Evidence,
    long Runs,
    IReadOnlyList<string> NotSeen,
    IReadOnlyList<string> NotRead,
    IReadOnlyList<OfflineControlReport.Item> Items)
{
    internal static OfflineControlReport Create(AuditControl control, EvidenceVerificationResult verification, bool isTrusted) => new(
        control.Name,
        control.Question,
        control.Environment,
        Answer: !isTrusted ? null : control.IsSatisfied ? "yes" : "no",
        new Verification(
            verification.Verdict.ToWireName(),
            verification.KeyId,
            FormatTimestamp(verification.Archive?.Since),
            FormatTimestamp(verification.Archive?.Until),
            [.. verification.Findings.Select(finding => $"{finding.Location}: {finding.Description}")]),
        control.SessionCount,
        NotSeen: [.. control.Limitations],
        NotRead: [.. control.UnreadEvidence],
        Items: isTrusted ? [.. control.Findings.Select(ToItem)] : []);

    internal ApiValue ToApiValue() => ApiValue.Serialize(this, ControlReportJsonContext.Default.OfflineControlReport);

    private static Item ToItem(ControlFinding finding) => new(
        Answer: finding.Result switch { ControlResult.Held => "yes", ControlResult.Exception => "no", _ => "unknown" },
        Why: finding.Reason,
        finding.SessionId,
        SharedBy: [.. finding.SharingSessionIds],
        Place: finding.Location.Length > 0 ? finding.Location : null,
        finding.TicketId,
        finding.RunbookId,
        finding.RequestedBy,
        finding.GrantId,
        At: FormatTimestamp(finding.OccurredAt),
        Proof: [.. finding.Proofs.Select(proof => new Proof(proof.Source, proof.EventId, proof.Hash, proof.Summary))]);

    private static string? FormatTimestamp(DateTimeOffset? time) => time is { } value ? WireTimeFormatter.FormatTimestamp(value) : null;

    internal sealed record Verification(string Verdict, string? KeyId, string? Since, string? Until, IReadOnlyList<string> Findings);

    internal sealed record Item(
        string Answer,
        string Why,
        long? SessionId,
        IReadOnlyList<long> SharedBy,
        string? Place,
        string TicketId,
        string RunbookId,
        string RequestedBy,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? GrantId,
        string? At,
        IReadOnlyList<Proof> Proof);

    internal sealed record Proof(string Source, long? EventId, string Hash, string What);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(OfflineControlReport))]
internal sealed partial class ControlReportJsonContext : JsonSerializerContext;
