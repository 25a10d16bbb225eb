using System.Collections.Frozen;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Defines the possible values of each fact in <see cref="ChangeFactsBuilder"/>.</summary>
internal static class FactDomainCatalog
{
    private static readonly ValueDomain BlastRadii = ValueDomain.CreateChoice(Enum.GetValues<BlastRadius>().Select(radius => radius.ToWireName()));

    private static readonly FrozenDictionary<string, ValueDomain> Domains = new Dictionary<string, ValueDomain>
    {
        ["environment"] = ValueDomain.CreateChoice(Enum.GetValues<TargetEnvironment>().Select(environment => environment.ToWireName())),
        ["profile"] = ValueDomain.CreateChoice(
            Enum.GetValues<EnvironmentProfile>().Select(profile => EnvironmentProfileCatalog.GetRules(profile).Name)),
        ["change.found"] = ValueDomain.Boolean,
        ["change.approved"] = ValueDomain.Boolean,
        ["change.in_window"] = ValueDomain.Boolean,
        ["requester.kind"] = ValueDomain.CreateChoice(Enum.GetValues<SessionSource>().Select(kind => kind.ToWireName())),
        ["runbook.version"] = ValueDomain.CreateAtLeast(1),
        ["run.blast_radius"] = BlastRadii,
        ["step.number"] = ValueDomain.CreateAtLeast(1),
        ["step.rows"] = ValueDomain.CreateAtLeast(0),
        ["step.connector"] = ValueDomain.CreateChoice(StepConnectorRegistry.Names.AsEnumerable()),
        ["step.blast_radius"] = BlastRadii,
        ["step.reads"] = ValueDomain.Boolean,
        ["step.changes"] = ValueDomain.Boolean,
        ["step.destructive"] = ValueDomain.Boolean,
        ["step.irreversible"] = ValueDomain.Boolean,
        ["now.weekday"] = ValueDomain.CreateChoice("monday tuesday wednesday thursday friday saturday sunday".Split(' ').AsEnumerable()),
        ["now.hour"] = ValueDomain.CreateRange(0, 23),
        ["now.minute"] = ValueDomain.CreateRange(0, 59),
        ["now.day"] = ValueDomain.CreateRange(1, 31),
        ["now.month"] = ValueDomain.CreateRange(1, 12),
        ["now.year"] = ValueDomain.CreateAtLeast(1970),
        ["now.date"] = ValueDomain.Date,
        ["now.time"] = ValueDomain.Time,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static readonly FrozenSet<string> TextFacts = FrozenSet.Create(
        StringComparer.Ordinal, "ticket", "requester.name", "requester.owner", "runbook.id", "runbook.owner", "step.id", "step.as",
        "step.namespace", "cluster.name", "database.name", "purpose.reason", "purpose.expected_outcome", "purpose.security_effect");

    /// <summary>Returns the possible values of a fact such as <c>now.weekday</c>, or null for a list or an unknown name.</summary>
    public static ValueDomain? FindDomain(string name) => TextFacts.Contains(name) ? ValueDomain.Text : Domains.GetValueOrDefault(name);
}
