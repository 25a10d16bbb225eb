using System.Collections.Frozen;
using System.Security.Cryptography;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>What a preset adds to the shipped policy.</summary>
/// <param name="ReleasedSettings">The settings that the preset had up to release 1.3.0.</param>
/// <param name="Digest">Identifies the shipped files that make up the preset with <paramref name="ReleasedSettings"/>.</param>
internal sealed record PolicyPreset(PolicySettings Settings, PolicySettings ReleasedSettings, ImmutableArray<string> CredentialFiles, string Digest)
{
    /// <summary>The settings for a policy from release 1.3.0 or earlier. An upgrade can tighten them, but never loosens them.</summary>
    public PolicySettings StoredSettings => ReleasedSettings with { ProtectsRootLogins = Settings.ProtectsRootLogins };

    /// <summary>The most that a worker accepts along with the preset.</summary>
    public PolicySettings LoosestSettings => Settings with { ProtectsRootLogins = false };
}

/// <summary>The presets in <c>policies/presets</c>.</summary>
public static class PolicyPresetCatalog
{
    public const string Team = "team";

    public const string Strict = "strict";

    // Its text is part of the digest that stored plans and grants refer to, so never edit it.
    private const string ReleasedTeamFile = "policies/presets/team-1.3.yaml";

    private const int DigestLength = 16;

    // Lazy, because loading the shipped policy reads the names of the presets.
    private static readonly Lazy<FrozenDictionary<string, PolicyPreset>> Presets =
        new(() => Names.ToFrozenDictionary(name => name, LoadPreset, StringComparer.Ordinal));

    public static ImmutableArray<string> Names { get; } = [Team, Strict];

    /// <summary>The profiles whose approval rules the settings change.</summary>
    internal static ImmutableArray<EnvironmentProfile> Profiles { get; } = [EnvironmentProfile.StagingStandard, EnvironmentProfile.ProdStandard];

    internal static PolicyPreset Get(string name) => Presets.Value[name];

    /// <summary>Identifies what a preset supplies to a policy. A policy whose settings mean what they did in 1.3.0 keeps its digest.</summary>
    internal static string ComputeDigest(PolicyPreset preset, RawMapReader file, PolicySettings settings)
    {
        if (settings == PolicySettingCatalog.ApplyOverrides(preset.ReleasedSettings, file))
            return preset.Digest;
        return Hash([preset.Digest, .. PolicySettingCatalog.ListValues(settings).Select(s => $"{s.Name}: {s.Value}")]);
    }

    private static PolicyPreset LoadPreset(string name)
    {
        var current = PolicyData.ReadShippedFile($"policies/presets/{name}.yaml");
        var released = name == Team ? PolicyData.ReadShippedFile(ReleasedTeamFile) : current;
        var credentialFiles = PolicyData.ReadShippedFile("policies/credential-files.yaml");
        return new PolicyPreset(
            PolicySettingCatalog.ApplyOverrides(PolicySettings.Strict, Parse(current)),
            PolicySettingCatalog.ApplyOverrides(PolicySettings.Strict, Parse(released)),
            CredentialFileDetector.ShippedPatterns,
            Hash([PolicyData.Default.Text, released, credentialFiles]));
    }

    private static string Hash(string[] parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))))[..DigestLength];

    private static RawMapReader Parse(string text)
    {
        var problems = new RunbookProblemCollector();
        var root = RunbookDialect.ReadYaml(text, problems);
        if (root is not null)
            new ShapeValidator(problems).ValidateNode(root, PolicyFileSchema.Root, "");
        return root is RawMap map && !problems.HasProblems
            ? new RawMapReader(map)
            : throw new InvalidOperationException("A built-in preset is invalid: " + string.Join("; ", problems.ToSortedList()));
    }
}
