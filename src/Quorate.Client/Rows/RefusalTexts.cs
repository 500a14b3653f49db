using System.Globalization;

namespace Quorate.Client;

/// <summary>
/// Rewords the texts with which members reject a command. Those texts are replicated and count in the state digest, so the members cannot
/// change them (src/Quorate.Primitives/Rows/README.md).
/// </summary>
internal static class RefusalTexts
{
    /// <summary>Each replicated text, in which <c>*</c> stands for a name or a number, and the format string that replaces it.</summary>
    internal static readonly (string Pattern, string Format)[] Table =
    [
        // Data
        ("a key may have * bytes, and this one has *", "The key has {1} bytes, but the limit is {0}. Use a shorter key."),
        ("a value is larger than a log entry", "The value is larger than a log entry. Store a smaller value."),
        ("what it changes and answers does not fit into one log entry",
            "The changes and their response do not fit into one log entry. Split the request or use smaller values."),
        ("it would have to look at too many rows at once", "The request would access too many rows. Split it into smaller requests."),
        ("a time to live has 1 to * milliseconds; 0 is for ever", "The time to live must be between 1 and {0} milliseconds."),
        ("its value is no number: nothing can be added to it", "Cannot add to the stored value, because it is not a 64-bit integer."),
        ("* and * come to more than a number of 8 bytes holds",
            "Adding {1} to {0} would overflow a 64-bit integer. The value was not changed."),
        ("a countdown begins at 0 or more", "The count of a countdown must not be negative."),
        // Locks, barriers and queues
        ("who asks may have * bytes", "The holder's name must not exceed {0} bytes."),
        ("permits are counted from 1", "The number of permits must be at least 1."),
        ("* permits never fit into *", "Cannot acquire {0} permits, because the semaphore has only {1}."),
        ("a lease has 1 to * milliseconds", "The lease must be between 1 and {0} milliseconds."),
        ("one answer has no room for all who hold it", "There are too many holders to list in one response."),
        ("a barrier has 1 to * participants", "A barrier must have between 1 and {0} participants."),
        ("a queue has room for 1 item at least", "The capacity of a queue must be at least 1."),
        ("a delay has 0 to * milliseconds", "The delay must be between 0 and {0} milliseconds."),
        ("attempts are counted from 1, and times have 0 to * milliseconds",
            "The number of attempts must be at least 1, and durations must be between 0 and {0} milliseconds."),
        ("the queue counts items that are not there, which is a fault of the members: please report it",
            "The queue's item count is inconsistent. This is a bug in Quorate; please report it."),
        // Fences, under the rules of release 0.1
        ("only what one alone can hold is a fence", "Only a lock, a write lock or an election can be used as a fence."),
        ("a fence has the name of its line and the token of a grant", "The fence is malformed. Use the name and the token of a grant."),
        ("nobody was granted anything by this token yet", "The fencing token was never issued. Use the token of a current grant."),
        // Transactions
        ("a transaction has at least one part", "A transaction must contain at least one operation."),
        ("a cluster without a leader has no transactions that span partitions",
            "A transaction that spans partitions requires a protocol with a leader."),
        ("a transaction over several partitions has at most * bytes in each, not *",
            "The transaction has {1} bytes in one of its partitions, but the limit is {0}. Split the transaction."),
        ("a transaction that spans partitions changes rows one by one, and owns none",
            "A transaction that spans partitions cannot remove a range or create entries that belong to a session."),
        ("a queue takes one item a transaction: put both into one, or take two queues",
            "A transaction can add only one item to each queue. Combine the items or use separate queues."),
        ("no transaction can do this", "This operation is not supported in a transaction."),
        ("it cannot take part", "This kind of primitive cannot be used in a transaction."),
        // Custom primitives
        ("users' own primitives need a protocol with a leader that is trusted: not totem, not pbft",
            "Custom primitives require a protocol with a trusted leader. They are not available with totem or pbft."),
        ("no primitive \"*\" is registered at the leader: add it at every member, by services.AddQuoratePrimitive",
            "No primitive \"{0}\" is registered at the leader. Call services.AddQuoratePrimitive on every member."),
        ("the primitive \"*\" takes longer than a tenth of a second: nothing changed",
            "The primitive \"{0}\" exceeded its time limit of 100 ms, and nothing changed."),
        ("an earlier request to the primitive \"*\" has not ended yet at the leader",
            "An earlier request to the primitive \"{0}\" is still running at the leader. Try again later."),
        // Partition groups
        ("partition groups need a cluster that one member leads: raft, multi-paxos or zab",
            "Partition groups require a cluster that runs raft, multi-paxos or zab."),
        ("a group's name has 1 to * letters, digits, \"-\", \"_\" and \".\": take such a name",
            "A group name must consist of 1 to {0} ASCII letters, digits, \"-\", \"_\" or \".\"."),
        ("\"*\" is the group that every cluster has: take another name",
            "The name \"{0}\" is reserved for the built-in group. Choose another name."),
        ("\"*\" is the group that every cluster has: it cannot be deleted", "The built-in group \"{0}\" cannot be deleted."),
        ("a group's protocol is one of *, and not \"*\"", "A group cannot use the protocol \"{1}\". Use one of {0}."),
        ("a group's storage is *, and not \"*\"", "A group cannot use the storage \"{1}\". Use {0}."),
        ("a group has 1 to * partitions, and not *", "A group must have 1 to {0} partitions, but {1} were requested."),
        ("a partition has 1 to * replicas, and not *; 0 is three, or as many as there are members",
            "A partition must have 1 to {0} replicas, but {1} were requested. Use 0 for three, or for all members if there are fewer."),
        ("* waits for most replicas, always: only * can be asynchronous", "Only {1} can be asynchronous; {0} always waits for a majority."),
        ("there is a group \"*\" already: use it, delete it first, or take another name",
            "The group \"{0}\" already exists. Use it, delete it first, or choose another name."),
        ("the group \"*\" was deleted, and its name is being freed: try again in a minute, or take another name",
            "The group \"{0}\" is still being deleted. Try again in a minute, or choose another name."),
        ("a cluster has at most * groups: delete one that nobody needs",
            "The cluster has reached its limit of {0} groups. Delete an unused group."),
        ("the versions of groups named \"*\" are used up: take another name",
            "Groups named \"{0}\" have exhausted their version numbers. Choose another name."),
        ("the group is named \"*\", and not \"*\": delete it by that name",
            "The group is named \"{0}\", not \"{1}\". Use its exact name to delete it."),
        ("the group \"*\" has no partition *: quorate groups names those that wait",
            "The group \"{0}\" has no partition {1}. Run \"quorate groups\" to list the partitions that wait for a primary."),
        ("* chooses its leaders by itself: start members until most are there",
            "Cannot promote a member, because {0} elects its leaders automatically. Start members until a majority is running."),
        ("partition * is not given to member *: *", "Cannot promote member {1} in partition {0}: {2}"),
        ("there is a primary, which has everything", "The partition has a primary, which holds all committed data."),
        ("it lacks nothing: it takes over without a loss", "The member has all committed data and will take over automatically."),
        ("this life of it is not registered", "The member has not registered since it last started. Try again later."),
        // Rolling upgrades
        ("the leader's release does not know *", "The leader runs a release that does not support this request. Upgrade all members."),
        ("the leader's release knows no such change of groups",
            "The leader runs a release that does not support this group operation. Upgrade all members."),
        ("a newer release wrote the catalogue of groups: upgrade this member",
            "The group catalog was written by a newer release. Upgrade this member."),
    ];

    /// <summary>Returns the message to show for a member's text. A text that is not in the table is returned unchanged.</summary>
    public static string Reword(string reason)
    {
        // A text may follow the name of its subject, as in: Map "orders": a value is larger than a log entry
        int subject = reason.IndexOf("\": ", StringComparison.Ordinal) + 3;
        if (subject >= 3 && Find(reason[subject..]) is { } rest) return char.ToUpperInvariant(reason[0]) + reason[1..subject] + rest;
        return Find(reason) ?? reason;
    }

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
        if (!text.StartsWith(literals[0], StringComparison.Ordinal)) return null;
        var values = new object[literals.Length - 1];
        int position = literals[0].Length;
        for (int i = 1; i < literals.Length; i++)
        {
            int next = literals[i].Length == 0 ? text.Length : text.IndexOf(literals[i], position, StringComparison.Ordinal);
            if (next < 0) return null;
            string value = text[position..next];
            values[i - 1] = literals[i - 1].EndsWith(": ", StringComparison.Ordinal) ? Find(value) ?? value : value; // a nested reason
            position = next + literals[i].Length;
        }
        return position == text.Length ? values : null;
    }
}
