using System.IO.Compression;
using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Verifies a session's bundle: the signature, each member against the manifest, the event hash chain and the consistency between members.
/// </summary>
internal sealed class SessionBundleVerifier
{
    private const int MaxBufferedMemberBytes = 64 << 20;

    private readonly IReadOnlyCollection<EvidencePublicKey> _trustedKeys;
    private readonly List<VerificationFinding> _findings = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _warnings = [];
    private readonly SignedZipReader _members;
    private readonly ChainHashFileStore? _hashes;
    private readonly VerifiedSessionObserver? _observer;
    private readonly Dictionary<int, EffectAction> _readingSteps = [];
    private ImmutableArray<CredentialLease> _leases = [];

    /// <summary>Creates a verifier for the files of a bundle.</summary>
    /// <param name="hashes">Stores the chain hashes for comparison with anchor files. Null if there are no anchor files.</param>
    /// <param name="observer">Receives the session after it is verified. May be null.</param>
    public SessionBundleVerifier(
        List<(string Name, ZipArchiveEntry Entry)> files,
        IReadOnlyCollection<EvidencePublicKey> trustedKeys,
        ChainHashFileStore? hashes,
        VerifiedSessionObserver? observer
    )
    {
        (_trustedKeys, _hashes, _observer) = (trustedKeys, hashes, observer);
        _members = new(files, "a bundle", EvidenceMemberNames.IsAllowedInBundle, _findings);
    }

    /// <summary>The event chain for comparison with anchor files. Null if there are no anchor files or the bundle is not intact.</summary>
    public AnchoredChain? Chain { get; private set; }

    public EvidenceVerificationResult Verify()
    {
        var (manifest, verdict) = _members.ReadAndVerifyManifest(b => Manifest.Parse(b), m => m.Kid, _trustedKeys);
        if (verdict == EvidenceVerdict.Intact)
        {
            _members.ReportUnlistedMembers(manifest!.Members);
            foreach (var name in EvidenceMemberNames.RequiredMembers.Except(manifest.Members.Select(m => m.Name)))
                AddFinding(EvidenceMemberNames.Manifest, $"does not list {name}");
            var eventVerifier = new EventChainVerifier(new TenantId(manifest.TenantId), new SessionId(manifest.SessionId), _observer);
            foreach (var member in manifest.Members) VerifyMember(member, manifest, eventVerifier);
            if (_findings.Count == 0) VerifyMemberConsistency(manifest, eventVerifier);
            if (_findings.Count == 0) ReadLeases(manifest);
            if (_findings.Count > 0) verdict = EvidenceVerdict.Tampered;
            else if (_observer is not null && eventVerifier.IsObserved) NotifyObserver(_observer, manifest, eventVerifier);
        }

        return new(verdict, [.. _findings]) { Manifest = manifest, Notes = [.. _notes], Warnings = [.. _warnings], KeyId = manifest?.Kid };
    }

    private void AddFinding(string location, string description) => _findings.Add(new(location, description));

    private void NotifyObserver(VerifiedSessionObserver observer, Manifest manifest, EventChainVerifier eventVerifier)
    {
        using var policy = JsonDocument.Parse(_members.ReadAllBytes(EvidenceMemberNames.Policy, MaxBufferedMemberBytes));
        observer.OnSessionVerified(
            new(manifest, eventVerifier.RetainedEvents, policy.RootElement) { Leases = _leases, ReadingSteps = _readingSteps });
    }

    private void ReadStepEffects(JsonElement session)
    {
        foreach (var step in SessionAuditTrail.GetJsonArray(session, "steps"))
        {
            var action = SessionAuditTrail.GetJsonString(SessionAuditTrail.GetJsonProperty(step, "effect"), "action");
            if (WireNames<EffectAction>.TryParse(action, out var effect) && effect != EffectAction.Change)
                _readingSteps[step.GetProperty("step_number").GetInt32()] = effect;
        }
    }

    private void ReadLeases(Manifest manifest)
    {
        var ledger = _members.ReadAllBytes(EvidenceMemberNames.Credentials, MaxBufferedMemberBytes);
        if (ledger is null) return;
        try
        {
            _leases = JsonSerializer.Deserialize<ImmutableArray<CredentialLease>>(ledger, WireJson.Options);
        }
        catch (JsonException)
        {
            // The file's signature is valid, so the unknown format must come from a later release.
            _warnings.Add($"run {manifest.SessionId}: this release cannot read {EvidenceMemberNames.Credentials}, so the run's credential leases were not checked");
        }

        foreach (var gap in LeaseGap.FindGaps(_leases, manifest.Ended))
            _warnings.Add($"run {manifest.SessionId}: the revocation of credential {gap.CredentialId} in step {gap.StepNumber} is not confirmed "
                + $"({gap.State.ToWireName()}){(gap.Detail is null ? "" : ": " + gap.Detail)}");
    }

    private void VerifyMember(ManifestMember member, Manifest manifest, EventChainVerifier eventVerifier)
    {
        // Read past the signed length of the events file so that appended events can be reported.
        using var content = _members.OpenSignedMember(member, member.Name == EvidenceMemberNames.Events ? 1 << 20 : 1);
        if (content is null) return;
        if (member.Name == EvidenceMemberNames.Events) VerifyEventLines(content, eventVerifier);
        content.ReadToEnd();
        var chainFinding = member.Name == EvidenceMemberNames.Events
            ? eventVerifier.CompareWithSignedHead(manifest.Head.EventId, manifest.Head.Hash)
            : null;
        if (chainFinding is not null) _findings.Add(chainFinding);
        else if (SignedZipReader.FindMismatch(content, member) is { } difference) AddFinding(member.Name, difference);
    }

    private static void VerifyEventLines(Stream content, EventChainVerifier eventVerifier)
    {
        using var reader = new StreamReader(content, new UTF8Encoding(false), leaveOpen: true);
        while (reader.ReadLine() is { } line) eventVerifier.ProcessLine(line);
    }

    private void VerifyMemberConsistency(Manifest manifest, EventChainVerifier eventVerifier)
    {
        _notes.Add($"{eventVerifier.Hashes.Count} events form an unbroken hash chain; the final hash is {manifest.Head.Hash}");
        _notes.AddRange(eventVerifier.Grants.Values.Select(grant => $"approved under {grant.Describe()}"));
        if (eventVerifier.ConfirmedBy is { } requester)
            _notes.Add($"one of two approvals was the confirmation of the requester, {requester}, in a team of two");
        if (eventVerifier.SelfApprovedBy is { } owner)
            _warnings.Add($"run {manifest.SessionId} was self-approved by {owner} in a single-person installation");
        using (var session = JsonDocument.Parse(_members.ReadAllBytes(EvidenceMemberNames.Session, MaxBufferedMemberBytes)))
        {
            var root = session.RootElement;
            if (root.GetProperty("session_id").GetInt64() != manifest.SessionId || root.GetProperty("tenant_id").GetString() != manifest.TenantId
                || root.GetProperty("last_event_seq").GetInt64() != manifest.Head.EventId || root.GetProperty("state").GetString() != manifest.State)
                AddFinding(EvidenceMemberNames.Session, "does not match the run that is listed in the manifest");
            WarnAboutRestores(manifest, root);
            if (_observer is not null) ReadStepEffects(root);
        }

        var outputs = manifest.Members.Select(m => (Member: m, Output: EvidenceMemberNames.ParseOutputName(m.Name)))
            .Where(m => m.Output is not null).ToList();
        foreach (var (member, output) in outputs.Where(
            m => eventVerifier.GetOutputHash(m.Output!.Value.Step, m.Output.Value.Stream) != m.Member.Sha256))
            AddFinding(member.Name, $"does not match the output recorded in the events for step {output!.Value.Step}");
        foreach (var (step, stream) in eventVerifier.Outputs.Except(outputs.Select(o => o.Output!.Value)))
            AddFinding(EvidenceMemberNames.GetOutputName(step, stream), "is missing, although the run's events refer to this output");
        VerifyCheckpoint(manifest, eventVerifier);
    }

    /// <summary>A restore explains lost events, but never changes the verdict: anyone who can rewrite the database can claim one.</summary>
    private void WarnAboutRestores(Manifest manifest, JsonElement session)
    {
        if (!session.TryGetProperty("comments", out var comments)) return;
        foreach (var comment in comments.EnumerateArray())
        {
            var id = comment.GetProperty("comment_id").GetString()!;
            if (!id.StartsWith(RestoreNames.IdPrefix, StringComparison.Ordinal)) continue;
            _warnings.Add($"run {manifest.SessionId} was restored from a backup at {comment.GetProperty("created_at")} ({id}). "
                + "Its events between the backup and the restore are lost, so checkpoints from that period do not match");
        }
    }

    private void VerifyCheckpoint(Manifest manifest, EventChainVerifier eventVerifier)
    {
        var anchor = AnchorMember.ParseCheckpoint(_members.ReadAllBytes(EvidenceMemberNames.Anchor, AnchorLine.MaxLength * 2));
        var head = new AnchoredHead(new SessionId(manifest.SessionId), manifest.Head.EventId, [.. Convert.FromHexString(manifest.Head.Hash)]);
        if (
            anchor is null
            || _trustedKeys.FirstOrDefault(k => k.KeyId == anchor.KeyId) is not { } key
            || !anchor.IsSignedBy(key)
            || !anchor.Heads.Contains(head)
            || anchor.Number != manifest.Anchor.N
        )
        {
            AddFinding(EvidenceMemberNames.Anchor, "is not a signed checkpoint for the last event hash in the manifest");
            return;
        }

        _notes.Add($"final hash recorded in checkpoint {anchor.Number} of {manifest.Anchor.File} at {anchor.WrittenAt:yyyy-MM-dd HH:mm:ss} UTC");
        if (_hashes is not null)
            Chain = new(head.Session, _hashes, _hashes.AppendChain(eventVerifier.Hashes), eventVerifier.Hashes.Count, anchor);
    }
}
