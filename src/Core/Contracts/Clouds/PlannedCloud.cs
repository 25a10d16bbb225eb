using Cavra.Actors.Targets;

namespace Cavra.Actors.Clouds;

/// <summary>Reads and writes a cloud's <see cref="PlannedWorkerTarget.Settings"/>.</summary>
public sealed class PlannedCloud
{
    /// <summary>How much longer than its command a role session lasts, to allow for the sandbox's start and for clock differences.</summary>
    public const int RoleMarginSeconds = 60;

    private const string VariablePrefix = "variable.";

    private readonly PlannedWorkerTarget _target;

    private PlannedCloud(PlannedWorkerTarget target) => _target = target;

    public string Name => _target.Name;

    public string Provider => Get("provider")!;

    public string[] Programs => GetList("programs");

    public string[] PrivateNetworks => GetList("private_networks");

    public string? TokenVariable => Get("token_variable");

    public int? MemoryGib => GetNumber("memory_gib");

    public bool HasReadLogin => (GetCredential(TargetLogins.Read) ?? GetRole(TargetLogins.Read)) is not null;

    public IEnumerable<string> Patterns => _target.Endpoints.Where(EndpointPattern.IsPattern);

    public IEnumerable<KeyValuePair<string, string>> Variables => _target.Settings
        .Where(setting => setting.Key.StartsWith(VariablePrefix, StringComparison.Ordinal))
        .Select(setting => KeyValuePair.Create(setting.Key[VariablePrefix.Length..], setting.Value));

    /// <summary>The longest time that a command with a role can take.</summary>
    public int MaxRoleSeconds => ((GetNumber("max_role_minutes") ?? InventoryCloud.DefaultRoleMinutes) * 60) - RoleMarginSeconds;

    /// <summary>Returns null if the target is not a cloud.</summary>
    public static PlannedCloud? From(IPlannedTarget? target) =>
        target is PlannedWorkerTarget { Kind: InventoryCloud.KindName } cloud ? new(cloud) : null;

    public static ImmutableSortedDictionary<string, string> CreateSettings(InventoryCloud cloud)
    {
        (string Name, string? Value)[] settings =
        [
            ("provider", cloud.Provider),
            ("programs", string.Join(' ', cloud.Programs)),
            ("private_networks", string.Join(' ', cloud.PrivateNetworks)),
            ("token_variable", cloud.TokenVariable),
            ("read_credential", cloud.ReadCredential),
            ("write_credential", cloud.WriteCredential),
            ("read_role", cloud.ReadRole),
            ("write_role", cloud.WriteRole),
            ("max_role_minutes", cloud.MaxRoleMinutes?.ToString(CultureInfo.InvariantCulture)),
            ("memory_gib", cloud.MemoryGib?.ToString(CultureInfo.InvariantCulture)),
            .. cloud.Variables.Select(variable => (VariablePrefix + variable.Key, variable.Value)),
        ];
        return settings.Where(setting => !string.IsNullOrEmpty(setting.Value))
            .ToImmutableSortedDictionary(setting => setting.Name, setting => setting.Value!, StringComparer.Ordinal);
    }

    /// <summary>Returns the ID of the credential for a step with this <see cref="Sessions.PlannedStep.Login"/>, or null.</summary>
    public string? GetCredential(string? login) => GetForLogin(login, "credential");

    /// <summary>Returns the AWS role for a step with this <see cref="Sessions.PlannedStep.Login"/>, or null.</summary>
    public string? GetRole(string? login) => GetForLogin(login, "role");

    private string? GetForLogin(string? login, string setting) => login switch
    {
        TargetLogins.None => null,
        TargetLogins.Read => Get("read_" + setting),
        _ => Get("write_" + setting),
    };

    private string? Get(string name) => _target.Settings.GetValueOrDefault(name);

    private string[] GetList(string name) => Get(name)?.Split(' ') ?? [];

    private int? GetNumber(string name) => Get(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
