using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Client;

/// <summary>
/// Rewords the texts with which members reject a command. Those texts are replicated and count in the state digest, so the members cannot
/// change them (src/Core/Quorate.Primitives/Rows/README.md). The same applies to texts that are stored in the group catalog.
/// </summary>
internal static partial class RefusalTexts
{
    private const string NotSupported = "The cluster does not support this operation yet. Finish upgrading all members.";

    private const string OtherFamily = "its keys are of type *, and this key is of type *. Use the same key type, or delete the map first";

    /// <summary>Each replicated text, in which <c>*</c> stands for a name or a number, and the format string that replaces it.</summary>
    internal static readonly (string Pattern, string Format)[] Table =
    [
        // Data
        ("a key may have * bytes, and this one has *", "The key has {1} bytes, but the limit is {0}. Use a shorter key."),
        ("a value is larger than a log entry", "The value is larger than a log entry. Store a smaller value."),
        (
            "what it changes and answers does not fit into one log entry",
            "The changes and their response do not fit into one log entry. Split the request or use smaller values."
        ),
        ("it would have to look at too many rows at once", "The request would access too many rows. Split it into smaller requests."),
        ("a time to live has 1 to * milliseconds; 0 is for ever", "The time to live must be between 1 and {0} milliseconds."),
        ("its value is no number: nothing can be added to it", "Cannot add to the stored value, because it is not a 64-bit integer."),
        (
            "* and * come to more than a number of 8 bytes holds",
            "Adding {1} to {0} would overflow a 64-bit integer. The value was not changed."
        ),
        ("data has no such command", NotSupported),
        ("data has no such read", NotSupported),
        (OtherFamily, "The map's keys are of type {0}, but this key is of type {1}. Use the same key type, or delete the map first."),
        ("only a number of 8 bytes can be added", "The amount to add must be a 64-bit integer."),
        (
            "this is no request to a primitive: it needs a kind, a name of 1 to 512 bytes without a zero, and an operation",
            "The request is malformed. A name must be 1 to 512 bytes long and must not contain a null character."
        ),
        (
            "the arguments are not those of this operation",
            "The request is malformed, or the members do not support it yet. Upgrade members that are older than the client."
        ),
        ("a countdown begins at 0 or more", "The count of a countdown must not be negative."),
        // Locks, barriers and queues
        ("a line has no such *", NotSupported),
        ("a barrier has no such command", NotSupported),
        ("a work queue has no such *", NotSupported),
        ("who asks may have * bytes", "The holder's name must not exceed {0} bytes."),
        ("permits are counted from 1", "The number of permits must be at least 1."),
        ("* permits never fit into *", "Cannot acquire {0} permits, because the semaphore has only {1}."),
        ("a lease has 1 to * milliseconds", "The lease must be between 1 and {0} milliseconds."),
        ("one answer has no room for all who hold it", "There are too many holders to list in one response."),
        ("a barrier has 1 to * participants", "A barrier must have between 1 and {0} participants."),
        ("a queue has room for 1 item at least", "The capacity of a queue must be at least 1."),
        ("a delay has 0 to * milliseconds", "The delay must be between 0 and {0} milliseconds."),
        (
            "attempts are counted from 1, and times have 0 to * milliseconds",
            "The number of attempts must be at least 1, and durations must be between 0 and {0} milliseconds."
        ),
        (
            "the queue counts items that are not there, which is a fault of the members: please report it",
            "The queue's item count is inconsistent. This is a bug in Quorate; please report it."
        ),
        // Fences, under the rules of release 0.1
        ("only what one alone can hold is a fence", "Only a lock, a write lock or an election can be used as a fence."),
        ("a fence has the name of its line and the token of a grant", "The fence is malformed. Use the name and the token of a grant."),
        ("nobody was granted anything by this token yet", "The fencing token was never issued. Use the token of a current grant."),
        // Gossip
        ("a name has 1 to * bytes, and no zero among them", "A name must be 1 to {0} bytes long and must not contain a zero byte."),
        ("a key has at most * bytes, and a value less than 1 MiB", "A key may have at most {0} bytes, and a value must be under 1 MiB."),
        (
            "the entry has * values that this writer has not seen: read it, and merge them",
            "The entry already has {0} concurrent values that this writer has not read. Read the entry and write a merged value."
        ),
        (
            "the entry would have * bytes with the values that this writer has not seen, and the limit is *: read it, and merge them",
            "With its concurrent values, the entry would have {0} bytes, but the limit is {1}. Read the entry and write a merged value."
        ),
        // Transactions
        ("a transaction has at least one part", "A transaction must contain at least one operation."),
        (
            "a cluster without a leader has no transactions that span partitions",
            "A transaction that spans partitions requires a protocol with a leader."
        ),
        (
            "a transaction over several partitions has at most * bytes in each, not *",
            "The transaction has {1} bytes in one of its partitions, but the limit is {0}. Split the transaction."
        ),
        (
            "a transaction that spans partitions changes rows one by one, and owns none",
            "A transaction that spans partitions cannot remove a range or create entries that belong to a session."
        ),
        (
            "a queue takes one item a transaction: put both into one, or take two queues",
            "A transaction can add only one item to each queue until all members are upgraded. Combine the items, or finish the upgrade."
        ),
        (
            "a transaction spans at most * partitions, not *",
            "The transaction spans {1} partitions, but the limit is {0}. Split the transaction."
        ),
        ("who decides transactions says so first", "The session is not registered to commit transactions. Run the transaction again."),
        (
            "cannot decide the transaction: too many outcomes are kept for users without write permission. Try again in ten minutes",
            "Cannot finish the transaction, because the cluster already stores too many transaction outcomes "
                + "for users who lack write permission. Try again in ten minutes."
        ),
        ("this is no name", "A name must be 1 to 512 bytes long and must not contain a null character."),
        ("no transaction can do this", "This operation is not supported in a transaction."),
        ("it cannot take part", "This kind of primitive cannot be used in a transaction, or the members must be upgraded first."),
        // Custom primitives
        (
            "users' own primitives need a protocol with a leader that is trusted: not totem, not pbft",
            "Custom primitives require a protocol with a trusted leader. They are not available with totem or pbft."
        ),
        ("it can only be asked", "A custom primitive can be deleted only after all members are upgraded."),
        (
            "no primitive \"*\" is registered at the leader: add it at every member, by services.AddQuoratePrimitive",
            "No primitive \"{0}\" is registered at the leader. Call services.AddQuoratePrimitive on every member."
        ),
        (
            "the primitive \"*\" takes longer than a tenth of a second: nothing changed",
            "The primitive \"{0}\" exceeded its time limit of 100 ms, and nothing changed."
        ),
        (
            "an earlier request to the primitive \"*\" has not ended yet at the leader",
            "An earlier request to the primitive \"{0}\" is still running at the leader. Try again later."
        ),
        // Partition groups
        (
            "partition groups need a cluster that one member leads: raft, multi-paxos or zab",
            "Partition groups require a cluster that runs raft, multi-paxos or zab."
        ),
        (
            "a group's name has 1 to * letters, digits, \"-\", \"_\" and \".\": take such a name",
            "A group name must consist of 1 to {0} ASCII letters, digits, \"-\", \"_\" or \".\"."
        ),
        (
            "\"*\" is the group that every cluster has: take another name",
            "The name \"{0}\" is reserved for the built-in group. Choose another name."
        ),
        ("\"*\" is the group that every cluster has: it cannot be deleted", "The built-in group \"{0}\" cannot be deleted."),
        ("a group's protocol is one of *, and not \"*\"", "A group cannot use the protocol \"{1}\". Use one of {0}."),
        ("a group's storage is *, and not \"*\"", "A group cannot use the storage \"{1}\". Use {0}."),
        ("a group has 1 to * partitions, and not *", "A group must have 1 to {0} partitions, but {1} were requested."),
        (
            "a partition has 1 to * replicas, and not *; 0 is three, or as many as there are members",
            "A partition must have 1 to {0} replicas, but {1} were requested. "
                + "Use 0 for the default: three replicas, or one per member in a smaller cluster."
        ),
        ("* waits for most replicas, always: only * can be asynchronous", "Only {1} can be asynchronous; {0} always waits for a majority."),
        (
            "there is a group \"*\" already: use it, delete it first, or take another name",
            "The group \"{0}\" already exists. Use it, delete it first, or choose another name."
        ),
        (
            "the group \"*\" was deleted, and its name is being freed: try again in a minute, or take another name",
            "The group \"{0}\" is still being deleted. Try again in a minute, or choose another name."
        ),
        (
            "a cluster has at most * groups: delete one that nobody needs",
            "The cluster has reached its limit of {0} groups. Delete an unused group."
        ),
        (
            "the versions of groups named \"*\" are used up: take another name",
            "Groups named \"{0}\" have exhausted their version numbers. Choose another name."
        ),
        ("the versions of \"*\" are used up: take another group", "The group \"{0}\" has exhausted its version numbers. Use a new group."),
        ("the versions of this cluster's groups are used up", "The cluster has exhausted the version numbers of its groups."),
        (
            "the numbers of partitions are used up: no group can begin any more",
            "The cluster has exhausted its partition numbers, so no more groups can be created."
        ),
        (
            "the group is named \"*\", and not \"*\": delete it by that name",
            "The group is named \"{0}\", not \"{1}\". Use its exact name to delete it."
        ),
        (
            "the group \"*\" has no partition *: quorate groups names those that wait",
            "The group \"{0}\" has no partition {1}. Run \"quorate groups\" to list the partitions that wait for a primary."
        ),
        (
            "* chooses its leaders by itself: start members until most are there",
            "Cannot promote a member, because {0} elects its leaders automatically. Start members until a majority is running."
        ),
        ("member * does not hold partition *: it cannot give it up", "Member {0} has no replica of partition {1} to remove."),
        ("member * does not hold partition *", "Member {0} has no replica of partition {1}. Choose a member that has one."),
        ("partition * is not given to member *: *", "Cannot promote member {1} in partition {0}: {2}"),
        ("there is a primary, which has everything", "The partition has a primary, which holds all committed data."),
        ("it lacks nothing: it takes over without a loss", "The member has all committed data and will take over automatically."),
        ("this life of it is not registered", "The member has not rejoined the partition since it last started. Try again later."),
        ("it has no seat here", "The member has no replica of the partition."),
        ("another row was decided since", "The partition's view has changed in the meantime. Try again."),
        (
            "the group \"*\" is deleted, and its members are there to end it: its name gets free without force",
            "The group \"{0}\" is being deleted normally, and its name will be freed. There is no need to force the deletion."
        ),
        (
            "each partition of \"*\" has its members: delete the group without force",
            "No partition of \"{0}\" has lost its quorum. Delete the group without forcing it."
        ),
        // Rolling upgrades
        (
            "this member's release does not know this question about groups",
            "The member runs a release that does not support this group query. Upgrade the member."
        ),
        ("the leader's release does not know *", "A member runs a release that does not support this request. Upgrade all members."),
        (
            "the leader's release knows no such change of groups",
            "The leader runs a release that does not support this group operation. Upgrade all members."
        ),
        (
            "a newer release wrote the catalogue of groups: upgrade this member",
            "The group catalog was written by a newer release. Upgrade this member."
        ),
    ];

    /// <summary>Phrases of a group's trouble, which members compose from several parts, and their replacements.</summary>
    internal static readonly (string Phrase, string Replacement)[] Phrases =
    [
        (", which is away: start it", ", which is unreachable: start it"),
        (" for members that are away: start ", " for unreachable members: start "),
        (" is away, and ", " is unreachable, and "),
        (". Only if that cannot be: ", ". As a last resort, run: "),
        (" has no replica any more that has everything", " no longer has a replica with all committed data"),
        (", which alone has everything", ", the only one with all committed data"),
        (", which have everything", ", which have all committed data"),
        (
            " of this name, which the catalogue has lost: delete this one, and take another name",
            " with this name that is no longer in the catalog: delete this group and choose another name"
        ),
        ("If a member still has a copy, stop it and run ", "If a member still has a copy, stop that member and run "),
        (" keeps its replica of partition ", " cannot hand over its replica of partition "),
        (" still has it: start ", " still has the data: start "),
        (" was to take it, and is ", " was chosen as the target, but is "),
        ("away. Start it, or add a member", "unreachable. Start it, or add a member"),
        ("drained, too. Add a member", "also being drained. Add a member"),
        (" gave it up before, and can take it back when ", " held it before, and can hold it again only when "),
        ("all others hold ", "all other members already hold "),
        (", since too many members restarted", ", because too many members restarted"),
        (", since the machines of too many", ", because the machines of too many"),
        (". It begins again, empty, ", ". It restarts empty "),
        ("when no client can believe any more in what it held there", "once its former sessions and locks have expired"),
        ("remove from the cluster who is gone for good", "remove permanently lost members from the cluster"),
        ("no member has formed its cluster yet", "the cluster has not formed yet"),
        (" that are there have it: start more with it", " of the reachable members have it: start more members with this label"),
        (" members that are there, and ", " members, but only "),
        (" are: start member ", " are reachable: start member "),
        ("delete groups that nobody needs", "delete unused groups"),
        (" cannot end, because ", " cannot be deleted, because "),
        ("every member holds all of a gossip group", "a gossip group always has a replica on every member"),
        ("there is no such group; ", "there is no such group; run "),
        (" lists them", " to list the groups"),
    ];

    /// <summary>Rewords a group's trouble, or a message that includes it. Names in quotes are kept.</summary>
    public static string RewordTrouble(string text)
    {
        if (text.Length == 0)
            return text;
        string[] parts = text.Split('"');
        for (int i = 0; i < parts.Length; i += 2)
        {
            parts[i] = Violation().Replace(parts[i], "the invariant $1 was violated (");
            foreach (var (phrase, replacement) in Phrases)
                parts[i] = parts[i].Replace(phrase, replacement, StringComparison.Ordinal);
        }
        return string.Join('"', parts);
    }

    /// <summary>Creates the exception for a request or a login that a member denied.</summary>
    public static QuorateNotAllowedException NotAllowed(string reason) =>
        // Every release refuses a login with these words. In a permission error, they can only be part of a quoted name.
        new(reason) { IsWrongLogin = reason.Split('"')[0].Contains("password is wrong: ", StringComparison.Ordinal) };

    /// <summary>Returns the message to show for a member's text. A text that is not in the table is returned unchanged.</summary>
    public static string Reword(string reason)
    {
        // A text may follow the name of its subject, as in: Map "orders": a value is larger than a log entry
        int subject = reason.IndexOf("\": ", StringComparison.Ordinal) + 3;
        if (subject >= 3 && Find(reason[subject..]) is { } rest)
            return char.ToUpperInvariant(reason[0]) + reason[1..subject] + rest;
        return Find(reason) ?? reason;
    }

    /// <summary>Gets the stored and the given key family if that is what a text refuses, and otherwise <see langword="null"/>.</summary>
    public static object[]? FamiliesIn(string reason) => Match(("*" + OtherFamily).Split('*'), reason) is { } values ? values[1..] : null;

    [GeneratedRegex(@"the rule (\S+) is broken \(")]
    private static partial Regex Violation();

    private static string? Find(string text)
    {
        foreach (var (pattern, format) in Table)
            if (Match(pattern.Split('*'), text) is { } values)
                return string.Format(CultureInfo.InvariantCulture, format, values);
        return null;
    }

    /// <summary>Returns the values between the literal parts, or <see langword="null"/> unless the whole text matches.</summary>
    private static object[]? Match(string[] literals, string text)
    {
        if (!text.StartsWith(literals[0], StringComparison.Ordinal))
            return null;
        var values = new object[literals.Length - 1];
        int position = literals[0].Length;
        for (int i = 1; i < literals.Length; i++)
        {
            int next = literals[i].Length == 0 ? text.Length : text.IndexOf(literals[i], position, StringComparison.Ordinal);
            if (next < 0)
                return null;
            string value = text[position..next];
            values[i - 1] = literals[i - 1].EndsWith(": ", StringComparison.Ordinal) ? Find(value) ?? value : value; // a nested reason
            position = next + literals[i].Length;
        }
        return position == text.Length ? values : null;
    }
}
