using System.Buffers;
using System.Text.Json.Nodes;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Writes a session's evidence bundle, up to its chain head, in a single pass. Events are read once and outputs are streamed, so neither is
/// held in memory in full.
/// </summary>
public sealed class EvidenceBundleWriter(
    IEvidenceReader evidence,
    ISessionReader sessions,
    IApprovalReader approvals,
    ICredentialLedger ledger,
    ISessionCommentStore comments,
    IBreakGlassReader breakGlassReader,
    IEvidenceSigner signer,
    ICheckpointWriter checkpoints,
    TimeProvider time
)
{
    private const int EventPageSize = 1000;

    /// <summary>
    /// Writes the bundle as a ZIP file and verifies the event hash chain while doing so. Returns the first break in the chain, or null if
    /// it is intact.
    /// </summary>
    public async Task<ChainBreak?> WriteBundleAsync(
        Stream destination, EvidenceHead head, AnchorLine anchor, string createdBy, CancellationToken cancellationToken)
    {
        var (tenant, session, lastEventId) = (head.Session.TenantId, head.Session.SessionId, head.Session.LastEventSeq);
        var view = await sessions.GetViewAtEventAsync(tenant, session, lastEventId, cancellationToken)
            ?? throw new InvalidOperationException($"run {session} has no event {lastEventId}");
        var key = await signer.GetCurrentKeyAsync(cancellationToken);
        var now = time.GetUtcNow();
        await using var bundle = await SignedZipWriter.CreateAsync(destination, now, cancellationToken);
        await bundle.AddMemberAsync(EvidenceMemberNames.Session, await SerializeSessionAsync(view, cancellationToken), cancellationToken);
        var summary = new EventScanSummary(new IncrementalChainVerifier(tenant, session));
        await bundle.AddMemberAsync(EvidenceMemberNames.Events, (member, token) => WriteEventsAsync(head, summary, member, token), cancellationToken);
        await bundle.AddMemberAsync(EvidenceMemberNames.Approvals,
            SerializeApprovals(await approvals.ListBySessionAsync(tenant, session, cancellationToken)), cancellationToken);
        await bundle.AddMemberAsync(EvidenceMemberNames.Policy, SerializePolicyDecisions(head, view, summary), cancellationToken);
        await bundle.AddMemberAsync(
            EvidenceMemberNames.Credentials, (member, token) => WriteLeasesAsync(tenant, session, member, token), cancellationToken);
        foreach (var (step, stream) in summary.Outputs)
            await bundle.AddMemberAsync(EvidenceMemberNames.GetOutputName(step, stream),
                (member, token) => WriteStepOutputAsync(head, step, stream, member, token), cancellationToken);
        await bundle.AddMemberAsync(EvidenceMemberNames.Anchor, new AnchorMember(checkpoints.FileName, anchor.Text).ToBytes(), cancellationToken);
        var manifest = new Manifest
        {
            Format = Manifest.CurrentFormat,
            SessionId = session.Value,
            TenantId = tenant.Value,
            CreatedAt = now,
            CreatedBy = createdBy,
            State = WireNames<SessionState>.GetName(view.State),
            Ended = head.Session.Ended,
            Kid = key.PublicKey.KeyId,
            Head = new(lastEventId, Convert.ToHexStringLower(head.Hash.AsSpan())),
            Anchor = new(checkpoints.FileName, anchor.Number),
            Members = [],
        };
        await bundle.WriteSignedManifestAsync(members => (manifest with { Members = members }).ToBytes(), key, cancellationToken);
        return summary.FirstBreak ?? summary.Chain.VerifyHead(head.Hash);
    }

    /// <summary>
    /// Serializes the session with its comments and break-glass review. These are not separate files, because verifiers from earlier
    /// releases treat an unknown file as tampering.
    /// </summary>
    private async Task<byte[]> SerializeSessionAsync(SessionView view, CancellationToken cancellationToken)
    {
        // The view has decrypted shell state. Bundles are archived, so they have that state only in their events, where it is encrypted.
        var steps = view.Steps.Select(s => s.Fields.IsDefault ? s : s with { Fields = s.Fields.RemoveAll(f => f.Name == "terminal") });
        var session = await sessions.AttachOutputTailsAsync(view with { Steps = [.. steps] }, cancellationToken);
        var commentPage = await comments.ListCommentsAsync(view.TenantId, view.SessionId, RunComment.MaxPerSession, null, cancellationToken);
        // Load the break-glass review separately: it happens after the session ends, when no more events can be recorded.
        var breakGlass = view.BreakGlass is { } id ? await breakGlassReader.FindByIdAsync(view.TenantId, id, cancellationToken) : null;
        if (commentPage.Items.IsEmpty && breakGlass is null) return SerializeToUtf8(session);
        var sessionJson = JsonSerializer.SerializeToNode(session, WireJson.Options)!.AsObject();
        if (breakGlass is not null) sessionJson["break_glass_review"] = JsonSerializer.SerializeToNode(breakGlass, WireJson.Options);
        if (!commentPage.Items.IsEmpty)
            sessionJson["comments"] = new JsonArray([.. commentPage.Items.Select(c => JsonSerializer.SerializeToNode(c, WireJson.Options))]);
        return Encoding.UTF8.GetBytes(sessionJson.ToJsonString(WireJson.Options));
    }

    private async Task WriteEventsAsync(
        EvidenceHead head,
        EventScanSummary summary,
        Stream destination,
        CancellationToken cancellationToken
    )
    {
        var (lastWrittenId, lastEventId) = (0L, head.Session.LastEventSeq);
        var environment = WireNames<TargetEnvironment>.GetName(head.Session.Environment);
        var buffer = new ArrayBufferWriter<byte>(64 << 10);
        while (lastWrittenId < lastEventId)
        {
            var page = await sessions.ReadEventsAsync(
                head.Session.TenantId,
                head.Session.SessionId,
                lastWrittenId,
                (int)Math.Min(EventPageSize, lastEventId - lastWrittenId),
                cancellationToken
            );
            if (page.IsEmpty)
                break;
            foreach (var storedEvent in page)
            {
                summary.RecordEvent(storedEvent);
                EventLineSerializer.WriteLine(buffer, storedEvent, head.Session.TenantId, environment, head.Session.SandboxProfile);
            }

            await destination.WriteAsync(buffer.WrittenMemory, cancellationToken);
            buffer.ResetWrittenCount();
            lastWrittenId = page[^1].EventId;
        }
    }

    /// <summary>Writes the session's entries from the credential lease ledger. They contain IDs and timestamps, never secret values.</summary>
    private async Task WriteLeasesAsync(
        TenantId tenant,
        SessionId session,
        Stream destination,
        CancellationToken cancellationToken
    )
    {
        var (cursor, separator) = ((string?)null, "[\n");
        do
        {
            var page = await ledger.ListLeasesAsync(tenant, new LeaseFilter(session, GapsOnly: false), 200, cursor, cancellationToken);
            foreach (var lease in page.Items)
            {
                await destination.WriteAsync(Encoding.UTF8.GetBytes(separator), cancellationToken);
                await destination.WriteAsync(SerializeToUtf8(lease), cancellationToken);
                separator = ",\n";
            }

            cursor = page.NextCursor;
        } while (cursor is not null);
        await destination.WriteAsync(Encoding.UTF8.GetBytes(separator == "[\n" ? "[]\n" : "\n]\n"), cancellationToken);
    }

    private async Task WriteStepOutputAsync(
        EvidenceHead head,
        int step,
        string stream,
        Stream destination,
        CancellationToken cancellationToken
    )
    {
        await foreach (
            var chunk in evidence.StreamStepOutputAsync(
                head.Session.TenantId, head.Session.SessionId, step, stream, head.Session.LastEventSeq, cancellationToken)
        )
            await destination.WriteAsync(chunk, cancellationToken);
    }

    private static ReadOnlyMemory<byte> SerializeApprovals(IReadOnlyList<ApprovalItem> items) =>
        BuildIndentedJson(json =>
        {
            json.WriteStartArray();
            foreach (var item in items)
                JsonSerializer.Serialize(json, item, WireJson.Options);
            json.WriteEndArray();
        });

    /// <summary>
    /// Serializes the policy decisions: the plan with each step's decision and digest, and the decision made just before each command.
    /// </summary>
    private static ReadOnlyMemory<byte> SerializePolicyDecisions(EvidenceHead head, SessionView view, EventScanSummary summary) =>
        BuildIndentedJson(json =>
        {
            json.WriteStartObject();
            json.WriteString("environment_profile", view.EnvironmentProfile.ToWireName());
            json.WriteString("runbook_id", view.RunbookId);
            json.WriteNumber("runbook_version", view.RunbookVersion);
            json.WriteString("runbook_digest", view.RunbookDigest);
            json.WriteString("plan_digest", head.PlanDigest);
            json.WritePropertyName("plan");
            json.WriteRawValue(head.PlanJson);
            json.WriteStartArray("decisions");
            foreach (var decisionEvent in summary.Decisions)
            {
                json.WriteStartObject();
                json.WriteNumber("event_id", decisionEvent.EventId);
                if (decisionEvent.StepNumber is { } step)
                    json.WriteNumber("step_number", step);
                json.WritePropertyName("decision");
                json.WriteRawValue(decisionEvent.Payload);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });

    private static byte[] SerializeToUtf8<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, WireJson.Options);

    private static ReadOnlyMemory<byte> BuildIndentedJson(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Indented = true }))
            write(json);
        return buffer.WrittenMemory;
    }

    /// <summary>
    /// Data collected while the events are written: the hash chain state, the policy decisions and the steps that produced output.
    /// </summary>
    private sealed class EventScanSummary(IncrementalChainVerifier chain)
    {
        public IncrementalChainVerifier Chain { get; } = chain;

        public ChainBreak? FirstBreak { get; private set; }

        public List<StoredEvent> Decisions { get; } = [];

        public SortedSet<(int Step, string Stream)> Outputs { get; } = [];

        public void RecordEvent(StoredEvent storedEvent)
        {
            FirstBreak ??= Chain.VerifyNext(storedEvent);
            if (storedEvent.EventType == EventTypes.PolicyDecided)
                Decisions.Add(storedEvent);
            if (storedEvent.EventType != EventTypes.StepOutput || storedEvent.StepNumber is not { } step)
                return;
            using var payload = JsonDocument.Parse(storedEvent.Payload);
            if (payload.RootElement.GetProperty("chunk_type").GetString() is "stdout" or "stderr")
                Outputs.Add((step, payload.RootElement.GetProperty("chunk_type").GetString()!));
        }
    }
}
