using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Runbooks.Targets.RecheckRules<Cavra.Actors.Hosts.InventoryHost, Cavra.Actors.Runbooks.Hosts.HostUse>;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>
/// An optional host field that becomes a line of the OpenSSH client's configuration. When it is set, it is pinned in the plan, covered by
/// the step's digest, compared with the inventory before each step, and requires a worker that knows it.
/// </summary>
public sealed record SshOptionField : TargetField<InventoryHost>
{
    private readonly Func<PlannedHost, object?> _getPlanned;
    private readonly Func<PlannedHost, InventoryHost, PlannedHost> _pin;

    /// <param name="keyword">The option's name in <c>ssh_config</c>.</param>
    /// <param name="getPlanned">Returns the planned host's value.</param>
    /// <param name="pin">Copies the value from the inventory to the planned host.</param>
    internal SshOptionField(
        TargetField<InventoryHost> field, string keyword, Func<PlannedHost, object?> getPlanned, Func<PlannedHost, InventoryHost, PlannedHost> pin)
        : base(field)
    {
        Keyword = keyword;
        IsAudited = true;
        Validate = host => field.Validate(host).OfType<string>().DefaultIfEmpty(ValidateSingleWord(FormatValue(field.GetValue(host))));
        Recheck = Compare((use, host) => DescribeDifference(Label, FormatPlanned(use.Host), FormatValue(field.GetValue(host))));
        _getPlanned = getPlanned;
        _pin = pin;
    }

    public string Keyword { get; }

    /// <summary>The text that precedes the value in a digest, such as <c>key-exchange</c>.</summary>
    public string DigestTag => Name.Replace('_', '-');

    /// <summary>Returns the value as <c>ssh_config</c> spells it, or null if it is not set.</summary>
    public static string? FormatValue(object? value) => value switch
    {
        true => "yes",
        ImmutableArray<string> { IsEmpty: false } items => string.Join(',', items),
        _ => TargetValues.IsSet(value) ? TargetValues.Format(value) : null,
    };

    /// <summary>Returns the planned value as <c>ssh_config</c> spells it, or null if it is not set.</summary>
    public string? FormatPlanned(PlannedHost host) => FormatValue(_getPlanned(host));

    internal PlannedHost Pin(PlannedHost planned, InventoryHost host) => _pin(planned, host);

    // Whatever the field's own validation allows, a value must never add another option or make ssh expand a token.
    private static string? ValidateSingleWord(string? text) =>
        text is null || (text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || "._,:@+/-".Contains(c, StringComparison.Ordinal)))
            ? null
            : "must consist of letters, digits and . _ , : @ + / -";
}
