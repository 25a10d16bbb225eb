using System.Collections.Frozen;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The restrictions that one environment profile enforces.</summary>
public sealed record ProfileRules
{
    public required EnvironmentProfile Profile { get; init; }

    /// <summary>The profile's wire name, which is also the name of its sandbox profile.</summary>
    public required string Name { get; init; }

    /// <summary>The environment that the profile targets.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>The names of the controls that the profile's sandbox applies.</summary>
    public ImmutableArray<string> Controls => SandboxProfile.FindByName(Name)!.Controls;

    /// <summary>Whether only programs on the allow list may run.</summary>
    public required bool AllowListOnly { get; init; }

    /// <summary>Whether all activity is audited in addition to the usual events.</summary>
    public bool IsAudited { get; init; }

    /// <summary>Whether every step in the main phase requires a rollback.</summary>
    public required bool RollbackMandatory { get; init; }
}

/// <summary>Defines the environment profiles. They are hard-coded so that no tenant or operator setting can weaken them.</summary>
public static class EnvironmentProfileCatalog
{
    private static readonly FrozenDictionary<EnvironmentProfile, ProfileRules> RulesByProfile = new ProfileRules[]
    {
        new()
        {
            Profile = EnvironmentProfile.ProdCritical,
            Name = "prod-critical",
            Environment = TargetEnvironment.Prod,
            AllowListOnly = true,
            RollbackMandatory = true,
        },
        new()
        {
            Profile = EnvironmentProfile.ProdStandard,
            Name = "prod-standard",
            Environment = TargetEnvironment.Prod,
            AllowListOnly = true,
            RollbackMandatory = true,
        },
        new()
        {
            Profile = EnvironmentProfile.StagingStandard, Name = "staging-standard", Environment = TargetEnvironment.Staging, AllowListOnly = true,
            IsAudited = true, RollbackMandatory = false,
        },
        new()
        {
            Profile = EnvironmentProfile.DevFlex,
            Name = "dev-flex",
            Environment = TargetEnvironment.Dev,
            AllowListOnly = false,
            RollbackMandatory = false,
        },
    }.ToFrozenDictionary(r => r.Profile);

    public static IReadOnlyCollection<ProfileRules> All => RulesByProfile.Values;

    public static ProfileRules GetRules(EnvironmentProfile profile) => RulesByProfile[profile];

    /// <summary>Returns the default profile for ad hoc commands. In prod, it is not <c>prod-critical</c>, which forbids shell pipes.</summary>
    public static EnvironmentProfile GetAdHocProfile(TargetEnvironment environment) => environment switch
    {
        TargetEnvironment.Dev => EnvironmentProfile.DevFlex,
        TargetEnvironment.Staging => EnvironmentProfile.StagingStandard,
        _ => EnvironmentProfile.ProdStandard,
    };

    /// <summary>Returns the rules of the profile with this wire name, or null if there is none.</summary>
    public static ProfileRules? FindByName(string name) => RulesByProfile.Values.FirstOrDefault(r => r.Name == name);
}
