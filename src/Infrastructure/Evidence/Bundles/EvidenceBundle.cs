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
public sealed class EvidenceBundle(
    IEvidenceReader evidence,
    ISessionReader sessions,
    IApprovalReader approvals,
    ICredentialLedger ledger,
    IRunComments comments,
    IBreakGlassReader glasses,
    IEvidenceSigner signer,
    ICheckpoints checkpoints,
    TimeProvider time
)
{
    private const int PageEvents = 1000;

    /// <summary>
    /// Writes the bundle as a ZIP file and verifies the event hash chain while doing so. Returns the first break in the chain, or null if
    /// it is intact.
    /// </summary>
    public async Task<ChainBreak?> Write(Stream to, EvidenceHead head, AnchorLine anchor, string createdBy, CancellationToken cancellationToken)
    {
        var (tenant, session, upTo) = (head.Session.TenantId, head.Session.SessionId, head.Session.LastEventSeq);
        var view = await sessions.ViewAt(tenant, session, upTo, cancellationToken)
            ?? throw new InvalidOperationException($"run {session} has no event {upTo}");
        var key = await signer.GetCurrentKeyAsync(cancellationToken);
        var now = time.GetUtcNow();
        await using var bundle = await SignedZip.Begin(to, now, cancellationToken);
        await bundle.Add(MemberNames.Session, await Session(view, cancellationToken), cancellationToken);
        var seen = new Seen(new ChainWalk(tenant, session));
        await bundle.Add(MemberNames.Events, (member, token) => Events(head, seen, member, token), cancellationToken);
        await bundle.Add(MemberNames.Approvals, Approvals(await approvals.OfSession(tenant, session, cancellationToken)), cancellationToken);
        await bundle.Add(MemberNames.Policy, Policy(head, view, seen), cancellationToken);
        await bundle.Add(MemberNames.Credentials, (member, token) => Leases(tenant, session, member, token), cancellationToken);
        foreach (var (step, stream) in seen.Outputs)
            await bundle.Add(MemberNames.Output(step, stream), (member, token) => Output(head, step, stream, member, token), cancellationToken);
        await bundle.Add(MemberNames.Anchor, new AnchorMember(checkpoints.FileName, anchor.Text).ToBytes(), cancellationToken);
        var manifest = new Manifest
        {
            Format = Manifest.CurrentFormat,
            SessionId = session.Value,
            TenantId = tenant.Value,
            CreatedAt = now,
            CreatedBy = createdBy,
            State = WireNames<SessionState>.Name(view.State),
            Ended = head.Session.Ended,
            Kid = key.PublicKey.KeyId,
            Head = new(upTo, Convert.ToHexStringLower(head.Hash.AsSpan())),
            Anchor = new(checkpoints.FileName, anchor.Number),
            Members = [],
        };
        await bundle.Seal(members => (manifest with { Members = members }).ToBytes(), key, cancellationToken);
        return seen.Break ?? seen.Chain.End(head.Hash);
    }

    /// <summary>
    /// Serializes the session with its comments and break-glass review. These are not separate files, because verifiers from earlier
    /// releases treat an unknown file as tampering.
    /// </summary>
    private async Task<byte[]> Session(SessionView view, CancellationToken cancellationToken)
    {
        var session = await sessions.WithOutputs(view, cancellationToken);
        var said = await comments.List(view.TenantId, view.SessionId, RunComment.MaxOfRun, null, cancellationToken);
        // Load the break-glass review separately: it happens after the session ends, when no more events can be recorded.
        var glass = view.BreakGlass is { } id ? await glasses.Find(view.TenantId, id, cancellationToken) : null;
        if (said.Items.IsEmpty && glass is null) return Bytes(session);
        var whole = JsonSerializer.SerializeToNode(session, WireJson.Options)!.AsObject();
        if (glass is not null) whole["break_glass_review"] = JsonSerializer.SerializeToNode(glass, WireJson.Options);
        if (!said.Items.IsEmpty) whole["comments"] = new JsonArray([.. said.Items.Select(c => JsonSerializer.SerializeToNode(c, WireJson.Options))]);
        return Encoding.UTF8.GetBytes(whole.ToJsonString(WireJson.Options));
    }

    private async Task Events(
        EvidenceHead head,
        Seen seen,
        Stream to,
        CancellationToken cancellationToken
    )
    {
        var (last, upTo) = (0L, head.Session.LastEventSeq);
        var environment = WireNames<TargetEnvironment>.Name(head.Session.Environment);
        var buffer = new ArrayBufferWriter<byte>(64 << 10);
        while (last < upTo)
        {
            var page = await sessions.Events(
                head.Session.TenantId,
                head.Session.SessionId,
                last,
                (int)Math.Min(PageEvents, upTo - last),
                cancellationToken
            );
            if (page.IsEmpty)
                break;
            foreach (var stored in page)
            {
                seen.Note(stored);
                EventLine.Write(buffer, stored, head.Session.TenantId, environment, head.Session.SandboxProfile);
            }

            await to.WriteAsync(buffer.WrittenMemory, cancellationToken);
            buffer.ResetWrittenCount();
            last = page[^1].EventId;
        }
    }

    /// <summary>Writes the session's entries from the credential lease ledger. They contain IDs and timestamps, never secret values.</summary>
    private async Task Leases(
        TenantId tenant,
        SessionId session,
        Stream to,
        CancellationToken cancellationToken
    )
    {
        var (cursor, separator) = ((string?)null, "[\n");
        do
        {
            var page = await ledger.List(tenant, new LeaseFilter(session, Gaps: false), 200, cursor, cancellationToken);
            foreach (var lease in page.Items)
            {
                await to.WriteAsync(Encoding.UTF8.GetBytes(separator), cancellationToken);
                await to.WriteAsync(Bytes(lease), cancellationToken);
                separator = ",\n";
            }

            cursor = page.NextCursor;
        } while (cursor is not null);
        await to.WriteAsync(Encoding.UTF8.GetBytes(separator == "[\n" ? "[]\n" : "\n]\n"), cancellationToken);
    }

    private async Task Output(
        EvidenceHead head,
        int step,
        string stream,
        Stream to,
        CancellationToken cancellationToken
    )
    {
        await foreach (
            var piece in evidence.Output(head.Session.TenantId, head.Session.SessionId, step, stream, head.Session.LastEventSeq, cancellationToken)
        )
            await to.WriteAsync(piece, cancellationToken);
    }

    private static ReadOnlyMemory<byte> Approvals(IReadOnlyList<ApprovalItem> items) =>
        Json(json =>
        {
            json.WriteStartArray();
            foreach (var item in items)
                JsonSerializer.Serialize(json, item, WireJson.Options);
            json.WriteEndArray();
        });

    /// <summary>
    /// Serializes the policy decisions: the plan with each step's decision and digest, and the decision made just before each command.
    /// </summary>
    private static ReadOnlyMemory<byte> Policy(EvidenceHead head, SessionView view, Seen seen) =>
        Json(json =>
        {
            json.WriteStartObject();
            json.WriteString("environment_profile", view.EnvironmentProfile.WireName());
            json.WriteString("runbook_id", view.RunbookId);
            json.WriteNumber("runbook_version", view.RunbookVersion);
            json.WriteString("runbook_digest", view.RunbookDigest);
            json.WriteString("plan_digest", head.PlanDigest);
            json.WritePropertyName("plan");
            json.WriteRawValue(head.PlanJson);
            json.WriteStartArray("decisions");
            foreach (var stored in seen.Decisions)
            {
                json.WriteStartObject();
                json.WriteNumber("event_id", stored.EventId);
                if (stored.StepNumber is { } step)
                    json.WriteNumber("step_number", step);
                json.WritePropertyName("decision");
                json.WriteRawValue(stored.Payload);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });

    private static byte[] Bytes<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, WireJson.Options);

    private static ReadOnlyMemory<byte> Json(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Indented = true }))
            write(json);
        return buffer.WrittenMemory;
    }

    /// <summary>
    /// Data collected while the events are written: the hash chain state, the policy decisions and the steps that produced output.
    /// </summary>
    private sealed class Seen(ChainWalk chain)
    {
        public ChainWalk Chain { get; } = chain;

        public ChainBreak? Break { get; private set; }

        public List<StoredEvent> Decisions { get; } = [];

        public SortedSet<(int Step, string Stream)> Outputs { get; } = [];

        public void Note(StoredEvent stored)
        {
            Break ??= Chain.Take(stored);
            if (stored.EventType == EventTypes.PolicyDecided)
                Decisions.Add(stored);
            if (stored.EventType != EventTypes.StepOutput || stored.StepNumber is not { } step)
                return;
            using var payload = JsonDocument.Parse(stored.Payload);
            if (payload.RootElement.GetProperty("chunk_type").GetString() is "stdout" or "stderr")
                Outputs.Add((step, payload.RootElement.GetProperty("chunk_type").GetString()!));
        }
    }
}
