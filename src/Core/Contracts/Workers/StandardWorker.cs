using System.Collections.Frozen;

namespace Cavra.Actors.Workers;

/// <summary>Tells Cavra's own worker from those that users write from the protocol's documentation.</summary>
public static class StandardWorker
{
    /// <summary>The capability that every standard worker offers.</summary>
    public const string Capability = "standard-worker";

    // Stored plans and users' runbooks can name these. Never add one: a new feature needs no capability of its own.
    private static readonly FrozenSet<string> Aliases = (
        "ansible-certificates ansible-inventory-option ask become cluster-steps containers credential-paths database-steps enforced-previews "
        + "extended-reads file-copies file-edits folder-copies host-changes host-probes host-programs-11 host-programs-12 host-trees input-files "
        + "inspections job-undo kept-file-patterns kept-files lockout-guard lockout-guard-2 long-plans mysql-rows named-scripts output-lists "
        + "playbook-inventory previews private-values prompt-lines read-only-checks rollback-outputs row-previews row-totals service-health "
        + "service-options shared-target-field shell-state sql-checks sql-dry-run sql-read-sessions sql-typed-inputs ssh-certificates "
        + "ssh-key-exchange ssh-login-profile step-arguments target-cloud trailing-reads typed-cluster-commands")
        .Split(' ').ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Returns whether a required capability is another name for <see cref="Capability"/>.</summary>
    public static bool IsAlias(string capability) => Aliases.Contains(capability);

    /// <summary>Returns the required capabilities under the names that workers offer, sorted and without duplicates.</summary>
    public static ImmutableArray<string> ReplaceAliases(IEnumerable<string> capabilities) =>
        [.. capabilities.Select(name => IsAlias(name) ? Capability : name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
}
