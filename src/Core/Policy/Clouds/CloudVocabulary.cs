using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Policy.Clouds;

/// <summary>Tells the verbs of cloud programs from their command groups. An unknown word is neither, so its command counts as a change.</summary>
internal static class CloudVocabulary
{
    public static readonly FrozenSet<string> Deletions = WordSet.FromText(
        "delete deletion destroy rm rb terminate stop reboot deregister purge prune kill deallocate");

    public static readonly FrozenSet<string> Reads = WordSet.FromText(
        "describe list ls get show head cat read access lookup search filter query scan output print presign download");

    /// <summary>The reads that never name a group, so that only names can follow them.</summary>
    public static readonly FrozenSet<string> FinalReads = WordSet.FromText("describe list ls get show cat");

    public static readonly FrozenSet<string> Changes = WordSet.FromText("""
        create update set put add apply start restart reset resize invoke patch edit cp mv sync rsync remove enable disable
        attach detach change failover promote resume suspend rename rebuild poweron mb undelete cancel new select taint untaint
        """);

    /// <summary>The changes that can also name a group, as in <c>gcloud sql import csv</c>.</summary>
    public static readonly FrozenSet<string> AmbiguousChanges = WordSet.FromText("deploy run import restore");

    // Not the nouns that some program uses as a verb, such as backup, tag and ssh.
    private static readonly FrozenSet<string> Nouns = WordSet.FromText("""
        account acl address agent alert api app application artifact auth autoscaling backend balancer billing binauthz box bucket cdn cert
        certificate cloud cluster compute config container custom database datacenter db defacl disk dns docker domain droplet firewall flavor
        floating forwarding function gateway global group health hmac http https hypervisor iam identity image instance interconnect ip iso
        key keypair kms kubernetes lb lifecycle loadbalancer location logging machine managed manager monitoring network node
        notification object org os placement policy pool port primary private project proxy public rdb record region registry resource retention
        role route router rrset rule secret security server service signing sql ssl stack state storage subaccount subnet target tcp template
        type unmanaged url user versioning vm volume vpc vpn web workload workspace zone
        """);

    // Groups that contain a word which is also a verb.
    private static readonly FrozenSet<string> Groups = WordSet.FromText("ssh-key ssh-keys load-balancer load-balancers block-storage record-set os-login");

    /// <summary>Returns whether the word names a group of commands, such as <c>instances</c> or <c>load-balancer</c>.</summary>
    public static bool IsGroup(string program, string word)
    {
        // These are verbs in `gcloud compute disks snapshot` and `kubectl label`.
        if (Groups.Contains(word) || (program, word) is (not "gcloud", "snapshot") or ("gsutil", "label"))
            return true;

        // A compound verb starts or ends with the verb, as in `abandon-instances` and `disk-resize`.
        var parts = word.Split('-');
        return (parts.Length == 1 || Nouns.Contains(parts[0])) && (Nouns.Contains(parts[^1]) || IsPlural(parts[^1]));
    }

    /// <summary>Returns <c>delete</c> for <c>delete-bucket</c>, <c>batch-delete-image</c> and <c>apps:delete</c>.</summary>
    public static string FindVerb(string word)
    {
        if (word.AsSpan().ContainsAny('/', '.', '='))
            return "";
        var parts = word.Split(':')[^1].Split('-');
        return parts is ["batch" or "admin" or "force", var verb, ..] ? verb : parts[0];
    }

    private static bool IsPlural(string word) => word is [_, .., not 's', 's'] && word.All(char.IsAsciiLetterLower);
}
