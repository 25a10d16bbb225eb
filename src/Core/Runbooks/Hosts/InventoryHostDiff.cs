using Cavra.Actors.Hosts;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>
/// Compares the configurable fields of two versions of a host. Record equality is not sufficient, because it compares collections by
/// reference.
/// </summary>
public static class InventoryHostDiff
{
    /// <summary>Returns the API names of the fields that differ.</summary>
    public static ImmutableArray<string> GetChangedFields(InventoryHost before, InventoryHost after) =>
    [
        .. new (string Field, bool Differs)[]
        {
            ("address", before.Address != after.Address),
            ("port", before.Port != after.Port),
            ("user", before.User != after.User),
            ("jump_host", before.JumpHost != after.JumpHost),
            ("key_credential", before.KeyCredential != after.KeyCredential),
            ("certificate", before.Certificate != after.Certificate),
            ("login_from", before.LoginFrom != after.LoginFrom),
            ("key_exchange", before.KeyExchange != after.KeyExchange),
            ("login_profile", before.LoginProfile != after.LoginProfile),
            ("become_method", before.BecomeMethod != after.BecomeMethod),
            ("become_credential", before.BecomeCredential != after.BecomeCredential),
            ("host_keys", !before.HostKeys.SequenceEqual(after.HostKeys)),
            ("labels", !before.Labels.SequenceEqual(after.Labels)),
            ("environment", before.Environment != after.Environment),
            ("source", before.Source != after.Source),
            ("missing_since", before.MissingSince != after.MissingSince),
        }.Where(f => f.Differs).Select(f => f.Field),
    ];
}
