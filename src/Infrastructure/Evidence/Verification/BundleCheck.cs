using System.IO.Compression;
using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Verifies a session's bundle: the signature, each member against the manifest, the event hash chain and the consistency between members.
/// </summary>
internal sealed class BundleCheck
{
    private const int SmallMemberLimit = 64 << 20;

    private readonly IReadOnlyCollection<EvidencePublicKey> _trusted;
    private readonly List<Finding> _findings = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _warnings = [];
    private readonly SignedMembers _members;
    private readonly ChainHashes? _hashes;
    private readonly RunReading? _reading;
    private ImmutableArray<CredentialLease> _leases = [];

    /// <summary>Creates a verifier for the files of a bundle.</summary>
    /// <param name="hashes">Stores the chain hashes for comparison with anchor files. Null if there are no anchor files.</param>
    /// <param name="reading">Receives the session after it is verified. May be null.</param>
    public BundleCheck(
        List<(string Name, ZipArchiveEntry Entry)> files,
        IReadOnlyCollection<EvidencePublicKey> trusted,
        ChainHashes? hashes,
        RunReading? reading
    )
    {
        (_trusted, _hashes, _reading) = (trusted, hashes, reading);
        _members = new(files, "a bundle", MemberNames.IsKnown, _findings);
    }

    /// <summary>The event chain for comparison with anchor files. Null if there are no anchor files or the bundle is not intact.</summary>
    public AnchoredChain? Chain { get; private set; }

    public CheckResult Run()
    {
        var (manifest, verdict) = _members.Manifest(b => Manifest.Read(b), m => m.Kid, _trusted);
        if (verdict == Verdict.Intact)
        {
            _members.Listed(manifest!.Members);
            foreach (var name in MemberNames.Always.Except(manifest.Members.Select(m => m.Name))) Found(MemberNames.Manifest, $"does not list {name}");
            var walk = new EventWalk(new TenantId(manifest.TenantId), new SessionId(manifest.SessionId), _reading);
            foreach (var member in manifest.Members) Member(member, manifest, walk);
            if (_findings.Count == 0) Agreement(manifest, walk);
            if (_findings.Count == 0) ReadLeases(manifest);
            if (_findings.Count > 0) verdict = Verdict.Tampered;
            else if (_reading is not null && walk.IsKept) Tell(_reading, manifest, walk);
        }

        return new(verdict, [.. _findings]) { Manifest = manifest, Notes = [.. _notes], Warnings = [.. _warnings], KeyId = manifest?.Kid };
    }

    private void Found(string where, string what) => _findings.Add(new(where, what));

    private void Tell(RunReading reading, Manifest manifest, EventWalk walk)
    {
        using var policy = JsonDocument.Parse(_members.Small(MemberNames.Policy, SmallMemberLimit));
        reading.Take(new(manifest, walk.Kept, policy.RootElement) { Leases = _leases });
    }

    private void ReadLeases(Manifest manifest)
    {
        if (_members.Small(MemberNames.Credentials, SmallMemberLimit) is not { } ledger) return;
        try
        {
            _leases = JsonSerializer.Deserialize<ImmutableArray<CredentialLease>>(ledger, WireJson.Options);
        }
        catch (JsonException)
        {
            // The file's signature is valid, so the unknown format must come from a later release.
            _warnings.Add($"run {manifest.SessionId}: this release cannot read {MemberNames.Credentials}, so its leases were not checked");
        }

        foreach (var gap in LeaseGap.Find(_leases, manifest.Ended))
            _warnings.Add($"run {manifest.SessionId}: the revocation of credential {gap.CredentialId} in step {gap.StepNumber} is not confirmed "
                + $"({gap.State.WireName()}){(gap.Detail is null ? "" : ": " + gap.Detail)}");
    }

    private void Member(ManifestMember member, Manifest manifest, EventWalk walk)
    {
        // Read past the signed length of the events file so that appended events can be reported.
        using var content = _members.Open(member, member.Name == MemberNames.Events ? 1 << 20 : 1);
        if (content is null) return;
        if (member.Name == MemberNames.Events) Walk(content, walk);
        content.Drain();
        var broken = member.Name == MemberNames.Events ? walk.End(manifest.Head.EventId, manifest.Head.Hash) : null;
        if (broken is not null) _findings.Add(broken);
        else if (SignedMembers.Difference(content, member) is { } difference) Found(member.Name, difference);
    }

    private static void Walk(Stream content, EventWalk walk)
    {
        using var reader = new StreamReader(content, new UTF8Encoding(false), leaveOpen: true);
        while (reader.ReadLine() is { } line) walk.Take(line);
    }

    private void Agreement(Manifest manifest, EventWalk walk)
    {
        _notes.Add($"{walk.Hashes.Count} events in one chain, head {manifest.Head.Hash}");
        using (var session = JsonDocument.Parse(_members.Small(MemberNames.Session, SmallMemberLimit)))
        {
            var root = session.RootElement;
            if (root.GetProperty("session_id").GetInt64() != manifest.SessionId || root.GetProperty("tenant_id").GetString() != manifest.TenantId
                || root.GetProperty("last_event_seq").GetInt64() != manifest.Head.EventId || root.GetProperty("state").GetString() != manifest.State)
                Found(MemberNames.Session, "does not match the run that is listed in the manifest");
        }

        var outputs = manifest.Members.Select(m => (Member: m, Output: MemberNames.ReadOutput(m.Name))).Where(m => m.Output is not null).ToList();
        foreach (var (member, output) in outputs.Where(m => walk.OutputHash(m.Output!.Value.Step, m.Output.Value.Stream) != m.Member.Sha256))
            Found(member.Name, $"does not match the output that the events record for step {output!.Value.Step}");
        foreach (var (step, stream) in walk.Outputs.Except(outputs.Select(o => o.Output!.Value)))
            Found(MemberNames.Output(step, stream), "is missing, although the events record this output");
        Anchor(manifest, walk);
    }

    private void Anchor(Manifest manifest, EventWalk walk)
    {
        var anchor = AnchorMember.Read(_members.Small(MemberNames.Anchor, AnchorLine.LengthLimit * 2));
        var head = new AnchoredHead(new SessionId(manifest.SessionId), manifest.Head.EventId, [.. Convert.FromHexString(manifest.Head.Hash)]);
        if (
            anchor is null
            || _trusted.FirstOrDefault(k => k.KeyId == anchor.KeyId) is not { } key
            || !anchor.IsSignedBy(key)
            || !anchor.Heads.Contains(head)
            || anchor.Number != manifest.Anchor.N
        )
        {
            Found(MemberNames.Anchor, "is not a signed checkpoint for the last event hash in the manifest");
            return;
        }

        _notes.Add($"head anchored as checkpoint {anchor.Number} of {manifest.Anchor.File} at {anchor.At:yyyy-MM-dd HH:mm:ss} UTC");
        if (_hashes is not null) Chain = new(head.Session, _hashes, _hashes.Add(walk.Hashes), walk.Hashes.Count, anchor, manifest.Anchor.File);
    }
}
